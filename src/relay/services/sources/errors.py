"""Translate the exceptions of the source stores."""

from collections.abc import Iterator
from contextlib import contextmanager

from relay.domain.auth.credentials import Scope
from relay.domain.auth.vendor_sources import MAX_VENDOR_SOURCES
from relay.domain.vendors.options import InvalidOption
from relay.services.parsing import invalid_field, not_found
from relay.store.auth.credentials import NoSuchSource
from relay.store.db.errors import NameTaken
from relay.store.sources.sources import NoSecret, SourceHasKeys
from relay.store.sources.vendors import NotOwnSecret, TooManySources
from relay.web.errors import ErrorCode, FieldError, invalid, pointer, reject


@contextmanager
def source_errors() -> Iterator[None]:
    """Convert the exceptions of the source stores to API errors."""
    try:
        yield
    except NoSuchSource:
        raise not_found("source") from None
    except NameTaken as error:
        if "subject" not in str(error):
            raise invalid_field("name", "Another source already has this name.") from None
        detail = "Another source already uses this value. It must be unique across all tenants."
        raise invalid_field("certificate_subject", detail) from None
    except SourceHasKeys:
        raise invalid_field("auth", "The source still has keys for bearer authentication. Revoke them first.") from None
    except NoSecret:
        detail = "The source has no secret, because it authenticates only with a certificate."
        raise invalid_field(None, detail) from None
    except InvalidOption as error:
        message = str(error)
        sentence = f"{message[0].upper()}{message[1:]}."
        raise invalid([FieldError(pointer(*error.field.split(".")), sentence, error.code)]) from None
    except NotOwnSecret:
        detail = "Your organization controls this source's secret. To change how it is used, also set your own secret."
        raise reject(ErrorCode.SCOPE_MISSING, detail, scope=str(Scope.ADMIN)) from None
    except TooManySources:
        detail = f"A tenant can have {MAX_VENDOR_SOURCES} vendor sources. Remove one first."
        raise reject(ErrorCode.LIMIT_REACHED, detail, limit=MAX_VENDOR_SOURCES) from None
