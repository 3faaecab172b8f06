// `URL`, as in the WHATWG URL Standard.
(() => {
  const PORTS = { "http:": "80", "https:": "443", "ws:": "80", "wss:": "443", "ftp:": "21", "file:": null };
  const PARTS = /^(?:\/\/([^/?#]*))?([^?#]*)(\?[^#]*)?(#.*)?$/s;
  const USERINFO = /[^!-~]|["#<>?`{}/:;=@[-^|]/gu, PATH = /[^!-~]|["#<>?^`{}]/gu, FRAGMENT = /[^!-~]|["<>`]/gu;
  const IPV4 = /^((25[0-5]|2[0-4]\d|1\d\d|[1-9]?\d)(\.(?!$)|$)){4}$/;
  const DRIVE = /^\/?[a-z][:|](?=\/|$)/i, NOT_IN_DOMAIN = /[\0- #%/:<>?@[-^|\x7f]/;
  const encode = (text, unsafe) => text.replace(unsafe, (each) => each == "'" ? "%27" : encodeURIComponent(each));
  const clean = (value) => `${value}`.toWellFormed().replace(/[\t\n\r]/g, "");
  const isSpecial = (url) => url.protocol in PORTS;
  const encodeQuery = (url, query) => encode(query, isSpecial(url) ? /[^!-~]|["#<>']/gu : /[^!-~]|["#<>]/gu);
  const isFile = (url) => url.protocol == "file:";
  const mayHaveLogin = (url) => url.hostname && !isFile(url);

  // These functions return null for invalid text.
  function parseIpv4(host) {
    const parts = host.replace(/\.$/, "").split(".");
    if (parts.length > 4 || !parts.every((part) => /^(0x[\da-f]*|0[0-7]*|[1-9]\d*)$/.test(part))) return null;
    const bytes = parts.map((part) => +part.replace(/^0(?=\d)/, "0o") || 0), last = bytes.pop();
    if (bytes.some((byte) => byte > 255) || last >= 256 ** (4 - bytes.length)) return null;
    while (bytes.length < 4) bytes.push(last >>> 8 * (3 - bytes.length) & 255);
    return bytes.join(".");
  }

  function parseIpv6(host) {
    host = host.replace(/(?<=:)(\d+)\.(\d+)\.(\d+)\.(\d+)(?=]$)/, (address, a, b, c, d) =>
      IPV4.test(address) ? `${(a << 8 | b).toString(16)}:${(c << 8 | d).toString(16)}` : address);
    const [head, tail, extra] = host.slice(1, -1).split("::").map((half) => half ? half.split(":") : []);
    const missing = 8 - head.length - (tail?.length ?? 0);
    if (extra || (tail ? missing < 1 : missing)) return null;
    const groups = [...head, ...Array(missing).fill("0"), ...tail ?? []];
    if (!groups.every((group) => /^[\da-f]{1,4}$/i.test(group))) return null;
    const text = `:${groups.map((group) => group.toLowerCase().replace(/^0+\B/, "")).join(":")}:`;
    const [zeros] = (text.match(/:0(:0)+:/g) ?? []).sort((a, b) => b.length - a.length);
    return `[${(zeros ? text.replace(zeros, "::") : text).replace(/^:(?!:)|(?<!:):$/g, "")}]`;
  }

  function parseHost(url, host) {
    if (/^\[.*]$/.test(host)) return parseIpv6(host);
    if (/[\0 #/:<>?@[-^|]/.test(host)) return null;
    if (!isSpecial(url)) return encode(host, /[^ -~]/gu);
    if (host.includes("%")) host = __require("encoding").decodeBytes(unescape(encode(host, /[^ -~]/gu)));
    if (NOT_IN_DOMAIN.test(host)) return null;
    host = /[^ -~]/.test(host) ? __python("__asciiHostname")(encodeURIComponent(host)) : host.toLowerCase();
    if (host == null || NOT_IN_DOMAIN.test(host)) return null;
    if (/(^|\.)(\d+|0x[\da-f]*)\.?$/.test(host)) return parseIpv4(host);
    return isFile(url) ? host.replace(/^localhost$/, "") : host || null;
  }

  const parsePort = (url, port) => port > 65535 ? null : !port || +port == PORTS[url.protocol] ? "" : String(+port);
  const splitHost = (host) => /^(\[.*]|[^:]*)(?::(.*))?$/s.exec(host).slice(1);

  function parsePath(url, path) {
    const segments = [], given = path.split("/").slice(1);
    given.forEach((segment, index) => {
      const dots = segment.replace(/%2e/gi, ".");
      if (isFile(url) && !segments.length && DRIVE.test(segment)) segment = segment[0] + ":";
      if (dots == ".." && !(isFile(url) && segments.length == 1 && DRIVE.test(segments[0]))) segments.pop();
      if (dots != "." && dots != "..") segments.push(encode(segment, PATH));
      else if (index == given.length - 1) segments.push("");
    });
    return segments.map((segment) => "/" + segment).join("");
  }

  function parseAuthority(url, authority) {
    if (isFile(url)) return (url.hostname = parseHost(url, authority)) == null ? null : url;
    const at = authority.lastIndexOf("@"), [username, ...password] = authority.slice(0, Math.max(at, 0)).split(":");
    const [host, port = ""] = splitHost(authority.slice(at + 1));
    if (/\D/.test(port) || !host && authority) return null;
    url.username = encode(username, USERINFO);
    url.password = encode(password.join(":"), USERINFO);
    return (url.port = parsePort(url, port)) == null || (url.hostname = parseHost(url, host)) == null ? null : url;
  }

  function parse(input, base) {
    let [, scheme, rest] = /^([a-z][a-z\d+.-]*:)?(.*)$/is.exec(clean(input).replace(/^[\0- ]+|[\0- ]+$/g, ""));
    const protocol = scheme?.toLowerCase() ?? base?.protocol;
    const url = { protocol, username: "", password: "", hostname: null, port: "" };
    if (!protocol) return null;
    if (isFile(url) && base?.protocol != protocol) base = { ...url, hostname: "", pathname: "/" };
    const isRelative = !scheme || isSpecial(url) && protocol == base?.protocol;
    if (isSpecial(url)) {
      rest = rest.replace(/^[^?#]*/, (start) => start.replaceAll("\\", "/"));
      if (!isFile(url)) rest = rest.replace(isRelative ? /^\/\/+/ : /^\/*/, "//");
    }
    if (isRelative && base.isOpaque && rest[0] != "#") return null;
    let [, authority, path, search, hash = ""] = PARTS.exec(rest);
    if (isFile(url) && DRIVE.test(authority ?? "")) [authority, path] = ["", "/" + authority + path];
    if (authority !== undefined) {
      if (!parseAuthority(url, authority)) return null;
    } else if (isRelative) {
      Object.assign(url, base);
      if (!path) search ??= base.search;
      const drive = isFile(url) && DRIVE.exec(base.pathname)?.[0] || "";
      if (isFile(url) && DRIVE.test(path)) path = path.replace(/^\/?/, "/");
      else if (path[0] == "/") path = drive + path;
      else if (path && drive && drive == base.pathname) path = drive + "/" + path;
      else path = path ? base.pathname.replace(/[^/]*$/, "").padEnd(1, "/") + path : base.pathname;
    }
    url.isOpaque = url.hostname == null && path[0] != "/";
    if (url.isOpaque) url.pathname = encode(path, /[^ -~]| $/gu);
    else url.pathname = parsePath(url, path || (isSpecial(url) ? "/" : ""));
    return Object.assign(url, { search: encodeQuery(url, search ?? ""), hash: encode(hash, FRAGMENT) });
  }

  function resolve(input, base) {
    if (base === undefined) return parse(input);
    return (base = parse(base)) && parse(input, base);
  }

  function invalid() {
    throw Object.assign(TypeError("Invalid URL"), { code: "ERR_INVALID_URL" });
  }

  class URL {
    #url;
    #params;
    constructor(input, base) { this.#url = resolve(input, base) ?? invalid(); }
    static canParse(input, base) { return !!resolve(input, base); }
    static parse(input, base) { return resolve(input, base) && new URL(input, base); }
    #link() {
      if (!this.#params) return;
      const onChange = (query) => { this.#url.search = query && "?" + query; };
      __require("search_params").link(this.#params, this.#url.search, onChange);
    }
    #setHost(value, mayHavePort) {
      const url = this.#url, [host, port] = splitHost(clean(value).split(isSpecial(url) ? /[/?#\\]/ : /[/?#]/)[0]);
      if (url.isOpaque || port !== undefined && (!mayHavePort || !host || isFile(url))) return;
      if (!host && (url.username || url.password || url.port)) return;
      const hostname = parseHost(url, host);
      if (hostname == null) return;
      url.hostname = hostname;
      if (port) this.port = port;
    }
    get href() {
      const { protocol, username, password, hostname, pathname, search, hash } = this.#url;
      const user = username || password ? username + (password && ":" + password) + "@" : "";
      const authority = hostname != null ? "//" + user + this.host : pathname.startsWith("//") ? "/." : "";
      return protocol + authority + pathname + search + hash;
    }
    set href(value) { this.#url = parse(value) ?? invalid(); this.#link(); }
    get origin() {
      const inner = this.protocol == "blob:" && URL.parse(this.pathname);
      if (inner && /^https?:$/.test(inner.protocol)) return inner.origin;
      return isSpecial(this.#url) && !isFile(this.#url) ? this.protocol + "//" + this.host : "null";
    }
    get protocol() { return this.#url.protocol; }
    set protocol(value) {
      const url = this.#url, protocol = clean(value).split(":")[0].toLowerCase() + ":";
      if (!/^[a-z][a-z\d+.-]*:$/.test(protocol) || isSpecial(url) != protocol in PORTS) return;
      if (protocol == "file:" ? url.username || url.password || url.port : isFile(url) && !url.hostname) return;
      url.protocol = protocol;
      url.port = parsePort(url, url.port);
    }
    get username() { return this.#url.username; }
    set username(value) { if (mayHaveLogin(this)) this.#url.username = encode(`${value}`.toWellFormed(), USERINFO); }
    get password() { return this.#url.password; }
    set password(value) { if (mayHaveLogin(this)) this.#url.password = encode(`${value}`.toWellFormed(), USERINFO); }
    get host() { return this.hostname + (this.port && ":" + this.port); }
    set host(value) { this.#setHost(value, true); }
    get hostname() { return this.#url.hostname ?? ""; }
    set hostname(value) { this.#setHost(value, false); }
    get port() { return this.#url.port; }
    set port(value) {
      const [digits] = /^\d*/.exec(clean(value));
      if (mayHaveLogin(this) && (digits || !`${value}`)) this.#url.port = parsePort(this.#url, digits) ?? this.port;
    }
    get pathname() { return this.#url.pathname; }
    set pathname(value) {
      const url = this.#url, path = isSpecial(url) ? clean(value).replaceAll("\\", "/") : clean(value);
      const staysEmpty = !path && !isSpecial(url) && url.hostname != null;
      if (!url.isOpaque) url.pathname = staysEmpty ? "" : parsePath(url, path.replace(/^\/?/, "/"));
    }
    get search() { return this.#url.search.length > 1 ? this.#url.search : ""; }
    set search(value) {
      this.#url.search = `${value}` && "?" + encodeQuery(this.#url, clean(`${value}`.replace(/^\?/, "")));
      this.#link();
    }
    get searchParams() {
      if (!this.#params) { this.#params = new (__require("search_params").URLSearchParams)(); this.#link(); }
      return this.#params;
    }
    get hash() { return this.#url.hash.length > 1 ? this.#url.hash : ""; }
    set hash(value) { this.#url.hash = `${value}` && "#" + encode(clean(`${value}`.replace(/^#/, "")), FRAGMENT); }
    get [Symbol.toStringTag]() { return "URL"; }
    toString() { return this.href; }
    toJSON() { return this.href; }
  }

  return { URL };
})()
