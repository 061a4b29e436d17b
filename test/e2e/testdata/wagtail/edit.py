"""Does an editor's work through the ORM of the installed Wagtail: pages, revisions, comments and a workflow."""

from importlib import import_module

import django
import wagtail
from django.conf import settings
from django.contrib.auth import get_user_model


def edit(version: str) -> None:
    models = import_module(f"{settings.CORE}.models")
    editor = get_user_model().objects.create_user(f"editor-{version}")
    home = models.Page.objects.get(depth=2)
    for number in range(5):
        page = home.add_child(instance=models.Page(title=f"Page {number} of {version}", owner=editor))
        models.Comment.objects.create(page=page, user=editor, text="Too short", contentpath="title")
    for page in home.get_children():
        page.seo_title = f"Revised in {version}"
        page.save_revision(user=editor, log_action=True).publish()
    models.Workflow.objects.get().start(home.get_children().last(), editor)
    home.get_children().first().delete()


if __name__ == "__main__":
    django.setup()
    edit(wagtail.__version__)
