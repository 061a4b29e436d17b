"""Settings of a Wagtail site of any version, on the database that DATABASE_URL names."""

import os

import wagtail
from psycopg2.extensions import parse_dsn

connection: dict[str, str] = parse_dsn(os.environ["DATABASE_URL"])
DATABASES: dict[str, dict[str, object]] = {
    "default": {"ENGINE": "django.db.backends.postgresql", "NAME": connection.pop("dbname"), "OPTIONS": connection},
}
CORE: str = "wagtail" if wagtail.VERSION[0] >= 3 else "wagtail.core"
INSTALLED_APPS: list[str] = [
    *(f"wagtail.{app}" for app in ("contrib.forms", "contrib.redirects", "embeds", "sites", "users", "snippets")),
    *(f"wagtail.{app}" for app in ("documents", "images", "search", "admin")),
    CORE,
    "taggit",
    *(f"django.contrib.{app}" for app in ("auth", "contenttypes", "sessions", "staticfiles", "postgres")),
]
ROOT_URLCONF: str = f"{CORE}.urls"
SECRET_KEY: str = "only for tests"
STATIC_URL: str = "/static/"
USE_TZ: bool = True
