from django.db import models


class Page(models.Model):
    text = models.TextField()
    file = models.FileField()

    def __str__(self):
        return self.text
