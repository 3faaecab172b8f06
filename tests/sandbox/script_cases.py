"""Scripts to compare with Node.js. Each is an expression for the new payload, or statements that end in `return`.

`p` is the payload: `ORDER`, unless the group says otherwise.
"""

ORDER = r"""{
  "id": 4711, "status": "paid", "total": 1234567.891, "created": "2027-02-03T23:30:00Z", "note": null,
  "customer": {"name": "Zoë O'Neil 😀", "email": "zoe+shop@example.com"},
  "items": [{"sku": "b-10", "qty": 2, "price": 19.99}, {"sku": "B-9", "qty": 1, "price": 1.005},
            {"sku": "a-2", "qty": 3, "price": 0.1}],
  "link": "https://Shop.Example.com:443/a/../orders/4711?ref=a+b&x=%C3%A9#top", "meta": "{\"tags\": [\"a\", \"b\"]}"
}"""

ID = 900000000000000123
IDS = r"""{
  "id": 900000000000000123, "next": 900000000000000124, "text": "800000000000000077", "nanos": 1801697400123456789,
  "wei": 2500000000000000000, "nested": "{\"id\": 700000000000000055, \"rate\": 0.12345678901234567891}",
  "coin": {"amount": 1.000000000000000001, "rate": 1234567890.123456789012}
}"""
COIN = '{"amount":1.000000000000000001,"rate":1234567890.123456789012}'

SAME = [
    # Reshaping.
    "({...p, source: 'relay'})",
    "const {customer, ...rest} = p; return rest",
    "Object.assign({}, p.customer, {id: p.id})",
    "JSON.parse(JSON.stringify(p))",
    "JSON.parse(p.meta).tags.join('|')",
    "JSON.stringify(p.items, null, 2)",
    "JSON.stringify(p, ['id', 'status'])",
    "JSON.stringify(p, (key, value) => key == 'email' ? undefined : value) + btoa('BigInt')",
    "JSON.parse(atob('eyJhIjogMX0='), (key, value) => typeof value == 'number' ? value * 2 : value)",
    "Object.fromEntries(Object.entries(p).filter(([, value]) => value !== null))",
    "Object.groupBy(p.items, (item) => item.qty > 1 ? 'many' : 'one')",
    "p.items.reduce((sum, item) => sum + item.qty * item.price, 0)",
    "p.items.map((item) => item.price.toFixed(2))",
    "p.items.toSorted((a, b) => b.qty - a.qty).at(0)",
    "[...new Set(p.items.flatMap((item) => item.sku.toLowerCase().split('-')))]",
    "[p.note ?? 'none', p.address?.city, 0 / 0, -0, 1e21, 1e-7]",
    "[parseInt('12px'), parseFloat('1.5e3x'), Number(''), Number('0x1f'), (255).toString(16), p.total.toPrecision(4)]",
    # Text.
    "`Order #${String(p.id).padStart(8, '0')} for ${p.customer.name}`",
    "[p.customer.name.length, [...p.customer.name].length, p.customer.name.normalize('NFD').replace(/\\p{M}/gu, '')]",
    "p.customer.email.replace(/(?<=.).(?=.*@)/g, '*')",
    "p.created.match(/(?<year>\\d+)-(?<month>\\d+)/).groups",
    "encodeURIComponent(p.customer.name)",
    "/(\\w+)@(\\w+)/.test(p.customer.email) && [RegExp.$1, RegExp.$2, RegExp.$3, RegExp.lastMatch, RegExp.leftContext]",
    "p.created.replace(/(\\d+)-(\\d+)/, ''); 'x'.match(/(y)/); return [RegExp.$2, RegExp['$&'], RegExp.rightContext]",
    "let text = 'dd.MM'; return /(d+)/.test(text) ? text.replace(RegExp.$1, '03') : text",
    "['izmir'.toLocaleUpperCase('tr'), 'ISPARTA'.toLocaleLowerCase('tr-TR'), 'straße'.toLocaleUpperCase('de')]",
    "p.status.toLocaleUpperCase()",
    "p.items.map((item) => item.sku).sort((a, b) => a.localeCompare(b))",
    "p.items.map((item) => item.sku).sort((a, b) => a.localeCompare(b, undefined, {numeric: true}))",
    "['Zoe', 'Émile', 'eve', 'Strauch', 'Straße', 'Øre', '_x', 'Eve'].sort((a, b) => a.localeCompare(b, 'de'))",
    "['résumé'.localeCompare('Resume', 'en', {sensitivity: 'base'}), 'Иван'.localeCompare('анна', 'en')]",
    "['Oa', 'O\u2019Neil', '\u20ac5', 'O\u2013N', '\u201cZ\u201d', '5'].sort((a, b) => a.localeCompare(b))",
    # Dates.
    "new Date(p.created).getTime() / 1000",
    "const due = new Date(p.created); due.setDate(due.getDate() + 30); return [due, due.toDateString(), due.getDay()]",
    "new Date(1801697400 * 1000).toUTCString()",
    "new Date(2027, 1, 31, 25)",
    "new Date('2027-02-03 23:30:00')",
    "new Date('2027-02-03 23:30:00.123456+09')",
    "new Date('2027-02-03T23:30:00.1234567891234+0900')",
    "new Date('2027-02-03t23:30:00z')",
    "new Date('2027-02-03, 23:30:00-0500')",
    "new Date('02/03/2027 23:30Z')",
    "new Date('Wed, 03 Feb 2027 23:30:00 GMT')",
    "new Date('Wed Feb 03 23:30:00 +0000 2027')",
    "new Date('Wed Feb 03 2027 23:30:00 GMT+0100 (Central European Standard Time)')",
    "new Date('February 3, 2027 11:30 PM EST')",
    "['0000-00-00 00:00:00', '2027-00-10', '2027-02-00', '13/02/2027', '555-1234', 'soon', ''].map(Date.parse)",
    "new Date(p.created).toLocaleDateString('en-GB')",
    "new Date(p.created).toLocaleDateString('en-US', {timeZone: 'Asia/Tokyo'})",
    "new Date(p.created).toLocaleTimeString('en-US', {timeZone: 'UTC'})",
    "new Date(p.created).toLocaleDateString('en-US', {year: 'numeric', month: '2-digit', day: '2-digit'})",
    "new Date(p.created).toLocaleDateString(undefined, {weekday: 'long', month: 'long', day: 'numeric'})",
    "new Date(p.created).toLocaleString('en-US', {dateStyle: 'medium', timeStyle: 'short', timeZone: '+05:30'})",
    "new Date(p.created).toLocaleTimeString([], {hour: '2-digit', minute: '2-digit', hour12: false})",
    "new Date(p.created).toLocaleString('de-DE', {timeZone: 'Europe/Berlin'})",
    "['06:59', '07:00'].map((t) => new Date(`2047-03-10T${t}Z`).toLocaleString('sv', {timeZone: 'America/New_York'}))",
    "new Date(new Date(p.created).toLocaleString('en-US', {timeZone: 'America/Los_Angeles'})).getHours()",
    "new Date('never').toLocaleDateString('en-GB')",
    "[new Date(p.created), null, 1234.5].toLocaleString('de')",
    # Numbers for people.
    "[p.total, 0.1 + 0.2, 1e21, 7, -0, -123456, -1 / 0, 0 / 0].map((number) => number.toLocaleString())",
    "p.total.toLocaleString('en-US')",
    "p.total.toLocaleString('de-DE', {style: 'currency', currency: 'EUR'})",
    "p.items.map((item) => (-item.price).toLocaleString('en-US', {style: 'currency', currency: 'usd'}))",
    "p.total.toLocaleString(undefined, {minimumFractionDigits: 2, maximumFractionDigits: 2})",
    "(0.1234).toLocaleString('en', {style: 'percent', maximumFractionDigits: 1})",
    "p.id.toLocaleString('en-US', {useGrouping: false, minimumIntegerDigits: 6})",
    "['sv-SE', 'de-CH', 'th', 'he'].map((locale) => p.items.length.toLocaleString(locale))",
    # Web APIs.
    "const copy = structuredClone(p); delete copy.customer.email; return [copy, p.customer]",
    (
        "const a = {at: new Date(0), map: new Map([[1, new Set([2])]])}; a.self = a; const b = structuredClone(a);"
        "return [b.self === b, b.at !== a.at, b.at, [...b.map.get(1)]]"
    ),
    """structuredClone(JSON.parse('{"__proto__": {"a": 1}}'))""",
    "const bytes = Uint8Array.of(1, 2, 3), copy = structuredClone(bytes.subarray(1)); bytes[1] = 9; return [...copy]",
    "try { structuredClone({f() {}}) } catch (error) { return error.name }",
    "const u = new URL(p.link); return [u, u.origin, u.host, u.port, u.pathname, u.search, u.hash]",
    "Object.fromEntries(new URL(p.link).searchParams)",
    "const u = new URL(p.link); u.searchParams.set('ref', p.customer.name); u.searchParams.delete('x'); return u.href",
    (
        "const u = new URL(p.link), q = u.searchParams; u.pathname += '/a b?'; u.search = 'n=1'; u.port = 8443;"
        "u.hash = ''; return [`${u}`, q.get('n')]"
    ),
    "['../x', '?y', '//other.example', '/é'].map((path) => new URL(path, p.link).href)",
    "['mailto:a@example.com', 's3://Bucket/key', 'http://u:p@[0:0::1]:80', 'http://10.0.0.1'].map((u) => new URL(u))",
    "try { return new URL(p.status) } catch (error) { return [error.name, error.code, URL.canParse('http://a b')] }",
    "new URLSearchParams({name: p.customer.name, id: p.id, note: p.note, mark: '~*!()'}).toString()",
    "const q = new URLSearchParams('?b=1&a=%ff%&b=2=3'); q.append('c', ''); q.sort(); return [[...q], q.size]",
    "'Basic ' + btoa('user:pass')",
    "btoa(String.fromCharCode(...new TextEncoder().encode(p.customer.name)))",
    "new TextDecoder().decode(Uint8Array.from(atob('77u/Wm/DqyDwn5iA'), (c) => c.charCodeAt(0)))",
    "new TextDecoder().decode(Uint8Array.of(65, 0xf0, 0x9f, 66, 0xed, 0xa0, 0xff).buffer)",
    "['latin1', 'UTF-16', 'koi8-r', 'shift_jis'].map((l) => new TextDecoder(l).decode(Uint8Array.of(0, 65, 200, 66)))",
    "try { return new URL('https://Bücher.example').host } catch { return null }",
    "['faß.de', '例え。jp', 'i❤.ws', 'مثال.com', 'b%C3%BC.de', '\\u200d.de'].map((h) => URL.parse('http://' + h))",
    "['12345', '0x7f.1', '010.0.0.1', '1.2.3.256', 'a.1', '[::ffff:1.2.3.4]'].map((h) => URL.parse('https://' + h))",
    "['file:///a b', 'file://localhost/C|/../a', 'blob:https://a.example/1'].map((u) => [u = new URL(u), u.origin])",
    (
        "['s3://a/b', 'mailto:a@b', 'file:///a'].map((u) =>"
        "Object.assign(new URL(u), {host: 'c:1', pathname: 'd', protocol: 'https'}))"
    ),
    # An event's data as an argument.
    "['SGD', 'KWD', 'CLP'].map((currency) => p.total.toLocaleString('en-US', {style: 'currency', currency}))",
    "['PST', 'cst', 'EST', 'IST', 'JST'].map((timeZone) => new Date(15e11).toLocaleString('en-US', {timeZone}))",
    "new Date('1965-07-01T02:00Z').toLocaleString('en-US', {timeZone: 'America/New_York'})",
    "new Date(0).toLocaleString(String('en'), JSON.parse(atob('eyJ0aW1lWm9uZSI6IkFzaWEvVG9reW8ifQ==')))",
    "try { return new Date(0).toLocaleString('en', {timeZone: p.status}) } catch (error) { return error.name }",
    "return ['en_US', '', null].map((tag) => { try { p.id.toLocaleString(tag) } catch (error) { return error.name } })",
    "try { return p.id.toLocaleString('en', {style: 'currency', currency: 'USDT'}) } catch (e) { return e.name }",
    "try { return new TextDecoder(p.status) } catch (error) { return error.name }",
    "['Zoe', 'Đức', 'Dung', 'Eve'].sort((a, b) => a.localeCompare(b))",
    "['a-b'.localeCompare('ab', 'en', {ignorePunctuation: true}), 'a'.localeCompare('A', 'en', {caseFirst: 'upper'})]",
    "typeof structuredClone == 'function' && typeof globalThis['U' + 'RL']",
]

SAME_WITH_IDS = [
    "p.id === 900000000000000123",
    "p.id == JSON.parse(JSON.stringify(p)).id",
    "[900000000000000123, 5].includes(p.id)",
    "switch (p.wei) { case 2500000000000000000: return 'found' } return 'missing'",
    "new Map([[p.id, 'found']]).get(structuredClone(p).id)",
    "({900000000000000123: 'found'})[p.id]",
    "p.id > 0 && Number.isInteger(p.id)",
    "new Date(Number(p.nanos) / 1e6)",
    "Number(p.wei) / 1000000000000000000",
    "Math.min(5, 9223372036854775807)",
    "String(BigInt(p.text) + 23n)",
    "[p.text, 'id 900000000000000123', `id 900000000000000123`, / 900000000000000123/.source] // 900000000000000123\n",
    "({amount: Math.round(p.coin.amount)})",
    "`${p.coin.rate}`",
    "Number(p.id) === 900000000000000123",
    "const id = parseInt(String(p.id)); return !isNaN(id) && id === p.id",
    # Scripts that calculate with a long integer as a double.
    "try { return p.nanos / 1e6 } catch { return 0 }",
    "try { return [p.nanos / 1e6, String(1n)] } catch { return 0 }",
    "try { return p.nanos / 1e6 } catch { throw Error('no time') }",
    "try { return p.wei.toPrecision(3) } catch { return 0 }",
    "[p.id / p.wei, p.id/p.wei, p.wei * 1e-18, p.wei / 10 ** 18, p.wei / 1000000000000000000]",
    "new Date(Math.floor(p.nanos / 1e6)).toLocaleString('en-US', {timeZone: 'Asia/Tokyo'})",
    "(p.wei / 1e18 || 0).toFixed(2) + '% & more'.replace(/^a|[^b]$/, '')",
    "typeof p.nanos === 'number' ? p.nanos / 1e6 : null",
    "const copy = JSON.parse(JSON.stringify(p)); return [copy.nanos / 1e6, copy.id === p.id]",
    "new Date(JSON.parse(JSON.stringify(p)).nanos / 1e6)",
    "try { return Math.floor(JSON.parse(p.nested).id / 1e9) } catch { return null }",
    "JSON.parse(JSON.stringify(p)).wei.toFixed(0)",
    "JSON.parse(p.nested).id / JSON.parse(p.text)",
    "const {id} = JSON.parse(p.nested); return [id === 700000000000000055, JSON.parse(p.text) / 1e9]",
    "[p.id === 900000000000000123, Math.min(5, 9999999999999999)]",
    "new Date(parseInt(String(p.nanos)) / 1e6)",
    "Object.values(p).filter((value) => !isNaN(parseFloat(`${value}`))).length",
    "[1e18 === 1000000000000000000, 1e-1234567890123456789]",
    "const {id} = JSON.parse(p.nested); return typeof id === 'number' ? id / 1e9 : null",
    "[p.id, 1, '', null, undefined].map((v) => [typeof v == 'number', typeof(v) !== 'number'])",
    "[`a / b`, \"typeof a == 'number'\", /a / .source, 2 ** p.text.length / p.text.length / (3)]",
    "JSON.parse(p.nested).id/JSON.parse(p.text)",
    "if (p.text) /a/g.test('a'); return /\\d/g.test(p.text) && 'https://a/b' + p.text.length/p.text.length",
    "switch (typeof JSON.parse(p.nested).id) { case 'number': return 1; default: return 2 }",
    "const kind = typeof p?.['id']; return [kind, typeof missing, typeof String(p.id).slice(1), 'typeof p.id']",
    "try { return String(p.id * 0) } catch { return String(p.id * 0n) }",
]

EXACT = {
    "JSON.parse(JSON.stringify(p)).id": f"{ID}",
    "JSON.parse(JSON.stringify(p.coin))": COIN,
    "({...p}).id": f"{ID}",
    "({...p.coin})": COIN,
    "Object.assign({}, p.coin)": COIN,
    "structuredClone([p.id, p.coin])": f"[{ID},{COIN}]",
    "structuredClone(JSON.parse('[1.000000000000000001]'))": "[1.000000000000000001]",
    'JSON.parse(\'[{"a":1.000000000000000001},{"a":1}]\').slice(0, 1).concat({a: 1})': (
        '[{"a":1.000000000000000001},{"a":1}]'
    ),
    "JSON.parse(p.nested)": '{"id":700000000000000055,"rate":0.12345678901234567891}',
    "JSON.parse(p.nested, (key, value) => key == 'rate' ? undefined : value)": '{"id":700000000000000055}',
    "const {parse} = JSON; return parse(p.text)": "800000000000000077",
    "JSON.stringify(p.coin.rate)": '"1234567890.123456789012"',
    "JSON.stringify([p.id], (key, value) => typeof value == 'bigint' ? `${value}` : value)": rf'"[\"{ID}\"]"',
    "JSON.parse(JSON.stringify({id: p.id}, (key, value) => typeof value == 'object' ? {...value} : value))": (
        f'{{"id":{ID}}}'
    ),
    "[`${p.id}`, String(p.id), p.id + '', [p.id].join()]": f'["{ID}","{ID}","{ID}","{ID}"]',
    "({[p.id]: 1, [p.next]: 2})": f'{{"{ID}":1,"{ID + 1}":2}}',
    "[p.id === p.next, p.id < p.next, new Set([p.id, p.next]).size]": "[false,true,2]",
    "({channel: 600000000000000011, chat: -600000000000000011})": (
        '{"channel":600000000000000011,"chat":-600000000000000011}'
    ),
    "[600000000000000011, ' 600000000000000012', ` 600000000000000013 ${600000000000000014}`]": (
        '[600000000000000011," 600000000000000012"," 600000000000000013 600000000000000014"]'
    ),
    "[p.id / 1e17 > 8, p.id, `${p.id}`, '#' + p.next]": f'[true,{ID},"{ID}","#{ID + 1}"]',
    "const copy = JSON.parse(JSON.stringify(p)); return [copy.id / 1e17 > 8, copy.id]": f"[true,{ID}]",
    "structuredClone([p.wei / 1e18, p.id, p.coin])": f"[2.5,{ID},{COIN}]",
    "Number(String(p.id))": f"{ID}",
    "[JSON.parse(p.nested).id / 1e17 > 6, p.id, `#${p.id}`]": f'[true,{ID},"#{ID}"]',
    "[p.id].map((value) => typeof value == 'number' ? Math.round(value) : value)": f"[{ID}]",
    "p.id.toLocaleString('en-US')": '"900,000,000,000,000,123"',
    "new URLSearchParams({id: p.id}).toString()": f'"id={ID}"',
}
"""Scripts on `IDS` for which Node.js loses digits, with the right body."""

FAILING = {
    "Number(p.id)": "BigInt(value)",
    "parseInt(p.text, 10)": "BigInt(value)",
    "`order ${parseFloat(p.text)}`": "BigInt(value)",
    "Number(p.id).toFixed(0)": "BigInt(value)",
    "+p.text": "BigInt(value)",
    "Number('123456789012345678901234567')": "BigInt(value)",
    "webhook.url += '/' + Number(p.text); return 1": "BigInt(value)",
    "['BigQuery', 600000000000000011, +p.text]": "BigInt(value)",
    "[p.nanos / 1e6, String(BigInt(p.id) - 900000000000000000n)]": "BigInts",
    "try { return p.id + 1 } catch { return 0 }": "BigInts",
    "try { return p.id % 10 } catch { return 0 }": "BigInts",
    "try { return p.id >>> 22 } catch { return 0 }": "BigInt",
    "try { return (p.next - p.id) / 2 } catch { return 0 }": "BigInts",
    "p.id - 1": "BigInts",
    "p.wei - 21000": "BigInts",
    "p.id + 1": "BigInts",
    "[p.next, p.id].sort((a, b) => a - b)": "BigInts",
    "new Intl.NumberFormat('en-US').format(1)": "toLocaleString",
    "Buffer.from('a').toString('base64')": "Buffer",
    "new URLSearchParams('a=1')": "Content-Type",
    "({form: new URLSearchParams('a=1')})": "toString",
    "new TextDecoder('macintosh').decode(Uint8Array.of(233))": "charset",
}
"""Scripts on `IDS` that work in Node.js and fail in Relay, with the cause or remedy that the error must name."""

_DATE = "new Date('2027-02-03T23:30:00Z')"
FALLBACKS = {
    f"{_DATE}.toLocaleString('en-AU', {{timeZone: 'Australia/Sydney'}})": "2027-02-04 10:30:00",
    f"{_DATE}.toLocaleDateString('en-IN')": "2027-02-03",
    f"{_DATE}.toLocaleTimeString('ko-KR', {{timeStyle: 'short'}})": "23:30",
    f"{_DATE}.toLocaleDateString('en-US-u-ca-buddhist')": "2027-02-03",
    f"{_DATE}.toLocaleDateString('de', {{month: 'numeric', day: 'numeric'}})": "2027-02-03",
    f"{_DATE}.toLocaleDateString('fr', {{dateStyle: 'full'}})": "Wednesday 2027-02-03",
    f"{_DATE}.toLocaleDateString('fr', {{month: 'long'}})": "February",
    f"{_DATE}.toLocaleString('en-GB', {{hour: 'numeric'}})": "23",
    f"{_DATE}.toLocaleTimeString('en', {{timeZone: 'Asia/Kolkata', timeZoneName: 'short'}})": "05:00:00 UTC+05:30",
    f"{_DATE}.toLocaleDateString('en', {{timeZone: 'Pacific Time'}})": "2027-02-03 23:30:00 UTC",
    f"{_DATE}.toLocaleTimeString('en', {{timeZone: null}})": "2027-02-03 23:30:00 UTC",
    f"{_DATE}.toLocaleString('de', {{timezone: 'Europe/Berlin'}})": "2027-02-03 23:30:00 UTC",
    f"{_DATE}.toLocaleDateString('de_DE')": "3.2.2027",
    f"{_DATE}.toLocaleDateString(null)": "2027-02-03",
    "new Date('0001-01-01T00:00Z').toLocaleDateString('en', {timeZone: 'Asia/Tokyo'})": "0001-01-01",
    "(1234.5).toLocaleString('sv-SE')": "1234.5",
    "(1.234).toLocaleString('de-AT')": "1.2340",
    "(0.25).toLocaleString('de', {style: 'percent'})": "25%",
    "(5).toLocaleString('en', {style: 'unit', unit: 'liter'})": "5 liter",
    "(0.00001234).toLocaleString('en', {maximumSignificantDigits: 2})": "0.00001234",
    "(1500).toLocaleString('en', {notation: 'compact'})": "1,500",
    "(1.5).toLocaleString('en', {maximumFractionDigits: -1})": "1.5",
    "(-49.99).toLocaleString('es-ES', {style: 'currency', currency: 'EUR'})": "-EUR\xa049.99",
    "(49.99).toLocaleString('en-AU', {style: 'currency', currency: 'USD'})": "USD\xa049.99",
    "(5000).toLocaleString('en', {style: 'currency', currency: 'krw'})": "KRW\xa05,000",
    "(0.0001).toLocaleString('en', {style: 'currency', currency: 'USDT'})": "USDT\xa00.0001",
    "(5).toLocaleString('en', {style: 'currency', currency: p.missing})": "5.00",
    "'ä'.localeCompare('z', 'sv')": -1,
    "'가'.localeCompare('나')": -1,
    "'ά'.toLocaleUpperCase('el')": "Ά",
    "try { return p.id + 1 } catch { return p.id + 1n }": ID + 1,
    "try { return new TextDecoder('macintosh') } catch { return 'caught' }": "caught",
}
"""Scripts on `IDS` that get a warning, with the new payload."""

_LOCALES = "en-US en-GB en-CA en-AU de fr es it nl pt-BR sv ru ja zh"
_DATE_OPTIONS = (
    "{timeZone: 'Australia/Lord_Howe'}",
    "{dateStyle: 'full', timeStyle: 'short'}",
    "{dateStyle: 'short'}",
    "{weekday: 'short', month: 'short', day: 'numeric'}",
    "{month: 'long', year: 'numeric'}",
    "{hour: 'numeric', minute: '2-digit', hour12: true}",
    "{year: 'numeric', month: '2-digit', day: '2-digit', hour: '2-digit', minute: '2-digit'}",
)
_NUMBER_LOCALES = "en-GB en-IN en-NZ ja ko zh-TW es es-MX de nl pt da tr id it fr ru uk cs pl hi"
_CURRENCIES = "USD EUR GBP JPY INR CAD AUD NZD BRL MXN HKD CHF SEK NOK DKK PLN CZK RON TRY ZAR AED KWD"
FORMATS = [
    *(
        f"new Date('2027-09-03T00:05:07Z').toLocaleString('{locale}', {options})"
        for locale in _LOCALES.split()
        for options in _DATE_OPTIONS
    ),
    *(f"new Date('2027-09-03T00:05:07Z').toLocaleDateString('{locale}')" for locale in _LOCALES.split()),
    *(f"[1234.5, -1234567.8915, 0].toLocaleString('{locale}')" for locale in _NUMBER_LOCALES.split()),
    *(
        f"(-1234.5).toLocaleString('{locale}', {{style: 'currency', currency: '{currency}'}})"
        for locale in ("en-US", "en-GB", "en-IN", "de", "fr", "pt-BR")
        for currency in _CURRENCIES.split()
    ),
]
"""Every supported locale with common options. Some combinations get a fallback."""
