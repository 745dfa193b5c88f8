import gc
import os
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

import application
import boto3
import pytest


def test_faked_before_the_fixtures(fs, cloudhsm, cloudhsm_provider):
    fs.create_file("/orders/1", contents="book")
    application.check(cloudhsm)
    assert Path("/orders/1").read_text() == "book"


def test_faked_after_the_fixtures(cloudhsm, cloudhsm_provider, fs):
    application.check(cloudhsm)
    gc.collect()


def test_with_the_options(cloudhsm_provider, fs):
    fs.add_real_file(os.environ["HSMBRIDGE_CA"])
    assert "CERTIFICATE" in Path(os.environ["HSMBRIDGE_CA"]).read_text()

    fs.pause()
    with ThreadPoolExecutor() as threads:
        assert threads.submit(application.sign_in_java).result()


@pytest.mark.cloudhsm(as_aws=False)
def test_fails_for_its_finding(cloudhsm_provider, fs):
    application.sign_in_java("SHA256withECDSAinP1363Format")


def test_fails_to_read_a_file(fs, cloudhsm):
    Path(os.environ["HSMBRIDGE_CA"]).read_text()


def test_python_in_another_thread(fs, cloudhsm):
    with ThreadPoolExecutor() as threads:
        assert threads.submit(cloudhsm.session.random, 16).result()


def test_fails_with_java_in_another_thread(fs, cloudhsm_provider):
    with ThreadPoolExecutor() as threads:
        threads.submit(application.sign_in_java).result()


def test_aws(fs, aws_endpoint):
    assert aws_endpoint.client("kms").list_keys()["Keys"] == []


def test_fails_with_its_own_client(fs, aws_endpoint):
    boto3.Session().client("kms")
