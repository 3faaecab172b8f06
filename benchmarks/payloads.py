"""Generate JSON events that differ from each other and compress about as well as real ones."""

import random

EVENT_TYPE = "order.paid"
MIN_BYTES = 450

_FIRST_NAMES = ("Ada", "Bruno", "Chen", "Dalia", "Emil", "Fatima", "Goran", "Hana", "Ivan", "Julia", "Kofi", "Lena")
_LAST_NAMES = ("Adams", "Berger", "Costa", "Dubois", "Eriksen", "Fischer", "Garcia", "Haddad", "Ito", "Jones", "Kim")
_COUNTRIES = (("US", "usd"), ("DE", "eur"), ("GB", "gbp"), ("FR", "eur"), ("JP", "jpy"), ("BR", "brl"))
_COLORS = ("Black", "Navy", "Olive", "Red", "Silver", "Teal", "White")
_PRODUCTS = ("backpack", "desk lamp", "headphones", "keyboard", "notebook", "rain jacket", "water bottle")


def order_event(rng: random.Random, size: int) -> bytes:
    """Return an order of exactly `size` bytes, which must be at least `MIN_BYTES`. Larger orders have more items."""
    pick, bits = rng.choice, rng.getrandbits
    first, last, (country, currency) = pick(_FIRST_NAMES), pick(_LAST_NAMES), pick(_COUNTRIES)
    text = (
        f'{{"type":"{EVENT_TYPE}","created":{1_790_000_000 + bits(20)},"data":{{"id":"ord_{bits(96):024x}",'
        f'"status":"paid","amount":{bits(17)},"currency":"{currency}","customer":{{"id":"cus_{bits(56):014x}",'
        f'"name":"{first} {last}","email":"{first.lower()}.{last.lower()}{bits(7)}@example.com",'
        f'"country":"{country}"}},"payment":{{"method":"card","last4":"{bits(13):04d}"}},"items":['
    )
    end, separator = ']},"trace":"', ""
    while True:
        item = (
            f'{separator}{{"sku":"SKU-{bits(20):07d}","name":"{pick(_COLORS)} {pick(_PRODUCTS)}",'
            f'"quantity":{1 + bits(2)},"price":{bits(14)}}}'
        )
        if len(text) + len(item) + len(end) + 2 > size:
            break
        text, separator = text + item, ","
    rest = size - len(text) - len(end) - 2
    return f'{text}{end}{rng.randbytes(rest).hex()[:rest]}"}}'.encode()
