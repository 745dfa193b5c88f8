"""KMS through the server: the CloudTrail log and concurrent calls."""

import base64
import json
from concurrent.futures import ThreadPoolExecutor
from typing import Any

from aws.kms.calls import OWNERS, decapsulate, encapsulate, encrypt, new_arn, new_key, refused
from support.aws.served import Served


def events(served: Served, name: str) -> list[dict[str, Any]]:
    lines = (served.home / "aws/cloudtrail.jsonl").read_text().splitlines()
    return [event for event in map(json.loads, lines) if event["eventName"] == name]


def test_the_log_names_the_backing_key_and_no_secret(served):
    kms = served.client("kms")
    key = kms.create_key()["KeyMetadata"]
    data_key = kms.generate_data_key(KeyId=key["KeyId"], KeySpec="AES_256", EncryptionContext={"Team": "blue"})
    kms.encrypt(KeyId=key["KeyId"], Plaintext=b"a very secret plaintext")
    with refused("ValidationException"):
        kms.create_custom_key_store(CustomKeyStoreName="x", KeyStorePassword="a-very-secret-password")
    event = events(served, "GenerateDataKey")[-1]
    assert event["additionalEventData"] == {"keyMaterialId": key["CurrentKeyMaterialId"]}
    assert event["resources"][0]["ARN"] == key["Arn"]
    assert event["requestParameters"]["encryptionContext"] == {"Team": "blue"}
    assert event["readOnly"] is True
    assert event["responseElements"] is None
    assert events(served, "CreateCustomKeyStore")[-1]["requestParameters"] == {"customKeyStoreName": "x"}
    logged = (
        b"".join(path.read_bytes() for path in (served.home / "aws").glob("*.*log*"))
        + json.dumps([events(served, name) for name in ("GenerateDataKey", "Encrypt", "CreateCustomKeyStore")]).encode()
    )
    for secret in (data_key["Plaintext"], b"a very secret plaintext"):
        assert not any(form in logged for form in (secret, base64.b64encode(secret), repr(secret).encode()))
    assert b"very-secret" not in logged


def test_the_log_has_encapsulations_without_their_secrets(served):
    kms = served.client("kms")
    key = new_key(kms, "ML_KEM_768", "ENCAPSULATE_DECAPSULATE")
    blob = encapsulate(kms, key)[1]
    secret = decapsulate(kms, key, blob)
    for event in (events(served, name)[-1] for name in ("Encapsulate", "Decapsulate")):
        assert event["requestParameters"] == {"keyId": key, "encapsulationAlgorithm": "ML_KEM"}
        assert event["readOnly"] is True
        assert event["responseElements"] is None
        assert base64.b64encode(secret).decode() not in str(event)
    assert kms.get_key_last_usage(KeyId=key)["KeyLastUsage"]["Operation"] == "Decapsulate"


def test_the_last_usage_of_a_key_comes_from_the_log(served):
    kms = served.client("kms")
    first, second = (kms.create_key()["KeyMetadata"]["Arn"] for _ in range(2))
    before = kms.get_key_last_usage(KeyId=first)
    assert before["KeyLastUsage"] == {}
    assert before["TrackingStartDate"] == before["KeyCreationDate"]
    blob = encrypt(kms, first)
    kms.describe_key(KeyId=first)
    with refused("InvalidCiphertextException"):
        kms.decrypt(KeyId=first, CiphertextBlob=b"x")
    used = kms.get_key_last_usage(KeyId=first)["KeyLastUsage"]
    event = events(served, "Encrypt")[-1]
    assert used["Operation"] == "Encrypt"
    assert used["CloudTrailEventId"] == event["eventID"]
    request = kms.re_encrypt(CiphertextBlob=blob, DestinationKeyId=second)["ResponseMetadata"]["RequestId"]
    for key in (first, second):
        used = kms.get_key_last_usage(KeyId=key)["KeyLastUsage"]
        assert used["Operation"] == "ReEncrypt"
        assert used["KmsRequestId"] == request


def test_a_policy_can_protect_a_recently_created_or_used_key(served):
    kms = served.client("kms")

    def key_kept_for(days: int) -> str:
        lately = {"NumericLessThan": {"kms:TrailingDaysWithoutKeyUsage": days}}
        return new_arn(kms, OWNERS, OWNERS | {"Effect": "Deny", "Condition": lately})

    used, unused, free = map(key_kept_for, (365, 365, 0))
    encrypt(kms, used)
    for end in (kms.disable_key, kms.schedule_key_deletion):
        for key in (used, unused):
            with refused("AccessDeniedException", "explicit deny"):
                end(KeyId=key)
        end(KeyId=free)


def test_concurrent_calls_get_their_own_responses_and_log_events(served):
    kms = served.client("kms")
    first = new_key(kms)
    second = new_key(kms)

    def calls(number: int) -> str:
        context = {"number": str(number)}
        made = kms.generate_data_key(KeyId=first, KeySpec="AES_256", EncryptionContext=context)
        blob = made["CiphertextBlob"]
        moved = kms.re_encrypt(CiphertextBlob=blob, SourceEncryptionContext=context, DestinationKeyId=second)
        assert kms.decrypt(CiphertextBlob=moved["CiphertextBlob"])["Plaintext"] == made["Plaintext"]
        return str(made["ResponseMetadata"]["RequestId"])

    with ThreadPoolExecutor(8) as threads:
        requests = list(threads.map(calls, range(40)))
    logged = {event["requestID"]: event["requestParameters"] for event in events(served, "GenerateDataKey")}
    assert [int(logged[request]["encryptionContext"]["number"]) for request in requests] == list(range(40))
