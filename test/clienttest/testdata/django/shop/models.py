from django.db import models


class Brand(models.Model):
    name = models.TextField()

    class Meta:
        db_table = "brands"
