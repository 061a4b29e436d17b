"""Settings of an unchanged django-oscar shop on the database that DATABASE_URL names."""

import os

import oscar
from oscar.defaults import *  # noqa: F403
from psycopg.conninfo import conninfo_to_dict

connection = conninfo_to_dict(os.environ["DATABASE_URL"])
DATABASES = {"default": {"ENGINE": "django.db.backends.postgresql", "NAME": connection.pop("dbname"), "OPTIONS": connection}}
INSTALLED_APPS = oscar.INSTALLED_APPS
HAYSTACK_CONNECTIONS = {"default": {"ENGINE": "haystack.backends.simple_backend.SimpleEngine"}}
SECRET_KEY = "only for tests"
SITE_ID = 1
USE_TZ = True
