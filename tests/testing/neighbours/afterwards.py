"""The tests that follow those of another plugin."""

import ssl
from contextlib import closing
from datetime import UTC, datetime

import application
import pytest
from cryptography import x509

from bridge.server.client import connect


def test_the_next_hsm_is_sound(cloudhsm, cloudhsm_provider):
    application.check(cloudhsm)


@pytest.mark.cloudhsm(hsms=3)
def test_so_is_one_of_another_shape(cloudhsm, cloudhsm_provider):
    with application.new_session() as session:
        application.check(cloudhsm, session)


def test_the_libraries_that_hsmbridge_has_imported_work(cloudhsm):
    authority = x509.load_pem_x509_certificate(cloudhsm.ca_file.read_bytes())
    assert type(authority.not_valid_after_utc) is datetime
    assert authority.not_valid_before_utc < datetime.now(UTC) < authority.not_valid_after_utc

    assert ssl.SSLSocket.__base__.__module__ == "socket"
    with closing(connect(f"{cloudhsm.host}:{cloudhsm.port}", ca=cloudhsm.ca_file)) as session:
        assert not session.logged_in


def test_aws_answers(aws_endpoint):
    assert aws_endpoint.client("kms").list_keys()["Keys"] == []


@pytest.mark.cloudhsm(as_aws=False, fail_on="never")
def test_has_a_finding(cloudhsm_provider):
    assert application.sign_in_java("SHA256withECDSAinP1363Format")
