"""Compares the users of credentials. It verifies nothing."""

import base64
import json
from collections.abc import Mapping

type User = Mapping[str, object]
"""The claims of a JWT, or the whole text of any other credential."""

# The claims that differ between two JWTs of one user. The last four are those of Microsoft Entra and Clerk.
_RENEWED = {"exp", "iat", "nbf", "jti", "nonce", "auth_time", "at_hash", "aio", "rh", "uti", "fva"}


def user_of(credential: str | None) -> User:
    """Return the user of a credential."""
    try:
        claims = json.loads(base64.urlsafe_b64decode((credential or "").split(".")[1] + "=="))
    except IndexError, ValueError:  # it is no JWT
        claims = None
    if not isinstance(claims, dict):
        return {"credential": credential or None}
    return {name: value for name, value in claims.items() if name not in _RENEWED}


def differences(a: User, b: User) -> set[str]:
    """Return the names of the claims in which two users differ."""
    return {name for name in (*a, *b) if a.get(name) != b.get(name)}
