from asgiref.sync import sync_to_async
from django.db import connection, transaction
from django.http import HttpRequest, HttpResponse, JsonResponse
from django.urls import path
from shop.models import Product
from shop.views import NewProduct, Products

from lanternist.django import wrote


@transaction.non_atomic_requests
async def write_and_read(request: HttpRequest) -> HttpResponse:
    products = request.lanternist.view("products")
    product = await Product.objects.acreate(name=request.POST["name"])
    return JsonResponse(await sync_to_async(products.get)(product.pk))


def hidden_write(request: HttpRequest) -> HttpResponse:
    with connection.cursor() as cursor:
        cursor.execute("SELECT nextval('shop_product_id_seq')")
    wrote()
    return HttpResponse()


urlpatterns = [
    path("products/", Products.as_view()),
    path("new/", NewProduct.as_view()),
    path("async/", write_and_read),
    path("hidden/", hidden_write),
]
