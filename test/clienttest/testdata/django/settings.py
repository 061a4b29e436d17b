import os

from psycopg.conninfo import conninfo_to_dict

_url = conninfo_to_dict(os.environ["SHOP_DATABASE"])
_login = {name.upper(): _url.get(name, "") for name in ("host", "port", "user", "password")}

DATABASES = {"default": {"ENGINE": "django.db.backends.postgresql", "NAME": _url["dbname"], **_login}}
DEFAULT_AUTO_FIELD = "django.db.models.AutoField"
INSTALLED_APPS = ["shop"]
