from django.conf import settings
from django.contrib import admin
from django.contrib.admin.views.decorators import staff_member_required
from django.urls import path
from django.views.static import serve
from pages.models import Page

admin.site.register(Page)
urlpatterns = [
    path("admin/", admin.site.urls),
    # Unlike the admin, this private view sends no Cache-Control.
    path("media/<path:path>", staff_member_required(serve), {"document_root": settings.MEDIA_ROOT}),
]
