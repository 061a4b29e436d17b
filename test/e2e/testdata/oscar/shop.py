"""Works on a django-oscar shop through its ORM. Prints the id of what it wrote and a token for reading it, as JSON."""

import json
import sys
from decimal import Decimal

import django

django.setup()

from django.contrib.auth.models import User
from django.db import connection, migrations
from django.db.migrations.loader import MigrationLoader
from oscar.apps.catalogue.models import Product, ProductClass
from oscar.apps.partner.models import Partner, StockRecord
from searches import catalogue


def user(name, last_name):
    row = User.objects.create_user(name, password="correct horse", last_name=last_name)
    return {"id": row.id, "hash": row.password}


def product(title):
    kind, _ = ProductClass.objects.get_or_create(name="Book")
    partner, _ = Partner.objects.get_or_create(name="Publisher")
    row = Product.objects.create(title=title, product_class=kind)
    StockRecord.objects.create(product=row, partner=partner, partner_sku=str(row.id), price=Decimal("12.50"), num_in_stock=7)
    return {"id": row.id}


def drop(app, model, field):
    """Runs a migration that removes a field."""
    migration = migrations.Migration("remove_field", app)
    migration.operations = [migrations.RemoveField(model, field)]
    state = MigrationLoader(connection).project_state()
    with connection.schema_editor() as editor:
        migration.apply(state, editor)
    return {}


def password(name):
    """Changes a password. It reads no other field, because one may have been removed."""
    row = User.objects.only("password").get(username=name)
    row.set_password("battery staple")
    row.save(update_fields=["password"])
    return {"id": row.id, "hash": row.password}


commands = {"user": user, "product": product, "drop": drop, "password": password, "catalogue": catalogue}
result = commands[sys.argv[1]](*sys.argv[2:])
with connection.cursor() as cursor:
    cursor.execute("SELECT pg_current_wal_flush_lsn()::text")
    print(json.dumps(result | {"token": cursor.fetchone()[0]}))
