"""The one reader of ``hsmbridge.properties``, which describes production for JUnit, pytest, ``init`` and the image."""
