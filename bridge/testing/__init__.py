# A fresh HSM for each test, from pytest and from Java's test frameworks.
