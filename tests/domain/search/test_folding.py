from relay.domain.search.folding import needles


def test_a_printed_code_point_is_also_searched_as_its_character():
    assert needles(r"a\x41b") == [rb"a\x41b", b"aab"]


def test_an_escaped_backslash_does_not_start_a_code_point():
    assert needles(r"a\\x41b") == [rb"a\\x41b", rb"a\x41b"]
