"""A SQL file that steers the planner names its idioms, and points to the page that explains them."""

import re

from tests.docs.tree import SOURCE

PAGE = "docs/internals/sql.md"
POINTER = f"-- Idioms ({PAGE}): "

# Only the forms that have no other use. For example, `is true` may just turn null into false.
IDIOMS = {
    "unmerged query": r"\boffset 0\b|\bas materialized\b",
    "batch lookup": r"\bfull join \(|\b(ct)?id = any \(array\( ?select",
    "hidden filter": r"status::text (= '|<> '|in )|\|\| ''\)|\buuid_cmp\(|\.tenant is not distinct from",
    "range match": r"between (\S+) and \1(?!\S| \+)|= any \(array\[[\w.$:]+\]\)|\.tenant <= |\.tenant, [\w., ]+\) <",
    "index match": r"\.(parent|tenant) <> ''|>=? '-infinity'|\) = true\b|\.attempts > 1 or \(?\w+\.attempts = 1",
    "hashed key": r"\b(type|event|source)_key\((\w+\.)?(tenant|source),",
    "ID range": r"placing '0{8}' from 29",
    "newest version": r"\.claimed_second >= ",
    "plan switch": r"\bset enable_\w+",
}


# A row comparison, and the direction in which the next `order by` sorts its first column.
ROW_COMPARISON = re.compile(
    r"(?<!\w)\((?P<column>[\w.]+), [\w., ]+\) (?P<operator>[<>])=? \((?=[^;]*?order by (?P=column)(?P<desc> desc)?)"
)


def plain_sql(text):
    return " ".join(re.sub(r"--.*", "", text).split())


def used_idioms(text):
    sql = plain_sql(text)
    return {name for name, pattern in IDIOMS.items() if re.search(pattern, sql)}


def comparisons_that_end_a_scan(text):
    comparisons = ROW_COMPARISON.finditer(plain_sql(text))
    return [each[0] for each in comparisons if each["operator"] == (">" if each["desc"] else "<")]


def named_idioms(text):
    pointer = re.search(rf"^{re.escape(POINTER)}(.+)\.$", text, re.MULTILINE)
    return set(pointer[1].split(", ")) if pointer else set()


def live_files():
    return {file: file.read_text("utf-8") for file in SOURCE.rglob("*.sql") if "migrations" not in file.parts}


def test_a_file_names_the_idioms_that_it_uses():
    for file, text in live_files().items():
        missing = used_idioms(text) - named_idioms(text)
        assert not missing, f"Add {sorted(missing)} to the line `{POINTER}NAME, NAME.` in {file}"


def test_the_page_lists_exactly_the_idioms_that_files_name():
    page = (SOURCE.parents[1] / PAGE).read_text("utf-8")
    listed = set(re.findall(r"^\| \*\*(.+?)\*\* \|", page, re.MULTILINE))
    named = set().union(*map(named_idioms, live_files().values()))
    assert named == listed


def test_no_row_comparison_ends_a_scan():
    for file, text in live_files().items():
        assert not comparisons_that_end_a_scan(text), f"End the scan in {file} as {PAGE} describes."


def test_a_comparison_that_ends_a_scan_is_found():
    scan = "select from t where (t.a, t.b) > (1, 2) and (t.a, t.b) <= (1, 9) order by t.a"
    assert comparisons_that_end_a_scan(scan) == ["(t.a, t.b) <= ("]
    assert comparisons_that_end_a_scan(f"{scan} desc") == ["(t.a, t.b) > ("]
