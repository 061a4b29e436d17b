"""The backend of the deployment, and a check of values against their types."""

import os
import typing

import httpx

URL = os.environ["LANTERNIST_URL"]
_backend = httpx.Client(base_url=os.environ["BACKEND_URL"], timeout=60)


def backend(path: str, body: str = "", **query: str | int) -> str:
    response = _backend.post(path, params=query, content=body)
    assert response.status_code == 200, response.text
    return response.text


def write(sql: str, token: str = "position") -> str:
    return backend("/write", sql, token=token)


def login(customer: int, seconds: int = 3600) -> str:
    return backend("/login", customer=customer, seconds=seconds)


def conforms(value: object, hint: typing.Any, argument: typing.Any = None) -> bool:
    """Report whether a value has exactly a type. argument replaces the type's variable."""
    origin, args = typing.get_origin(hint) or hint, typing.get_args(hint)
    if isinstance(hint, typing.TypeVar):
        return conforms(value, argument)
    if origin is typing.Union:
        return any(conforms(value, arg, argument) for arg in args)
    if origin is typing.Literal:
        return value in args
    if origin is list:
        return isinstance(value, list) and all(conforms(element, args[0], argument) for element in value)
    if origin is dict:
        return isinstance(value, dict) and all(conforms(member, args[1], argument) for member in value.values())
    if args and not isinstance(args[0], typing.TypeVar):
        argument = args[0]
    if isinstance(origin, typing.TypeAliasType):
        return conforms(value, origin.__value__, argument)
    if typing.is_typeddict(origin):
        hints = typing.get_type_hints(origin)
        return (
            isinstance(value, dict)
            and origin.__required_keys__ <= value.keys() <= hints.keys()
            and all(conforms(member, hints[name], argument) for name, member in value.items())
        )
    return type(value) is hint
