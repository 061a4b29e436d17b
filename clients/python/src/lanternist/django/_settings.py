"""The setting LANTERNIST."""

import os
from dataclasses import dataclass, field, fields

from django.conf import settings
from django.core.exceptions import ImproperlyConfigured


@dataclass(frozen=True)
class Settings:
    """The keys of LANTERNIST, in lower case."""

    url: str = "http://localhost:8080"
    token: str | None = field(default=None, repr=False)
    wait: float | None = None
    database: str = "default"
    claims: str | None = None
    issuer: str | None = None
    audience: str = "lanternist"
    secret: str | None = field(default=None, repr=False)


_KEYS = [one.name.upper() for one in fields(Settings)]


def current() -> Settings:
    """Return the settings. The variables that a temporary daemon sets replace URL and TOKEN."""
    given = dict(getattr(settings, "LANTERNIST", {}))
    if unknown := given.keys() - _KEYS:
        raise ImproperlyConfigured(f"LANTERNIST has no key {min(unknown)!r}; want one of {', '.join(_KEYS)}")
    if len({bool(given.get(key)) for key in ("CLAIMS", "ISSUER", "SECRET")}) > 1:
        raise ImproperlyConfigured("LANTERNIST needs all of CLAIMS, ISSUER and SECRET, or none of them")
    given |= {key: value for key in ("URL", "TOKEN") if (value := os.environ.get("LANTERNIST_" + key))}
    return Settings(**{key.lower(): value for key, value in given.items()})
