"""Lanternist in a Django project. docs/reading/django.md describes the setting LANTERNIST.

Middleware gives each request a session for its user, whose reads reflect that user's writes:

    class Products(ListView):
        paginate_by = 20

        def get_queryset(self):
            return Search(self.request.lanternist.view("products"), Product.objects, text=self.request.GET.get("q"))
"""

from ._middleware import Middleware
from ._search import Search
from ._sessions import application
from ._writes import wrote

__all__ = ["Middleware", "Search", "application", "wrote"]
