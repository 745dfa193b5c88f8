"""Validation and evaluation of IAM policies."""

import json
from typing import Any

import pytest

from bridge.aws.core.errors import AwsError
from bridge.aws.iam.evaluation import Decision, decide
from bridge.aws.iam.policies import SESSION, policy_size, read_policy, require_policy

MINE = "arn:aws:cloudhsm:eu-central-1:111122223333:cluster/cluster-aaaaaaaaaaa"
REQUEST = {
    "aws:username": "alice",
    "aws:SourceIp": "127.0.0.1",
    "aws:ResourceTag/owner": "alice",
    "aws:ResourceTag/level": "7",
    "aws:RequestTag/team": "blue",
    "aws:TagKeys": ["team", "stage"],
    "aws:CurrentTime": "2026-06-30T12:00:00+00:00",
}


def decision(statement: dict[str, Any]) -> Decision:
    """Return a policy's decision about deleting a cluster."""
    policy = {"Version": "2012-10-17", "Statement": [{"Effect": "Allow", "Resource": "*", **statement}]}
    require_policy(policy)
    return decide([policy], "cloudhsm:DeleteCluster", MINE, REQUEST)


@pytest.mark.parametrize(
    ("statement", "expected"),
    [
        ({"Action": "*"}, Decision.ALLOW),
        ({"Action": "CloudHSM:deletecluster"}, Decision.ALLOW),
        ({"Action": ["cloudhsm:Describe*", "cloudhsm:*Cluster"]}, Decision.ALLOW),
        ({"Action": "cloudhsm:DeleteCluste?"}, Decision.ALLOW),
        ({"Action": "cloudhsm:DeleteCluster?"}, Decision.SILENT),
        ({"NotAction": "cloudhsm:Create*"}, Decision.ALLOW),
        ({"NotAction": ["s3:*", "cloudhsm:Delete*"]}, Decision.SILENT),
        ({"Action": "*", "Resource": "arn:aws:cloudhsm:*:111122223333:cluster/*"}, Decision.ALLOW),
        ({"Action": "*", "Resource": "arn:aws:cloudhsm:*:444455556666:*"}, Decision.SILENT),
        ({"Action": "*", "Resource": MINE.replace("aaa", "AAA")}, Decision.SILENT),
        ({"Action": "*", "Resource": "arn:aws:cloudhsm:*:*:${aws:PrincipalTag/kind, 'cluster'}/*"}, Decision.ALLOW),
        ({"Action": "*", "Resource": "arn:aws:cloudhsm"}, Decision.ALLOW),
        ({"Action": "*", "Resource": "arn:aws:cloudhsm:eu-*"}, Decision.ALLOW),
        ({"Action": "*", "Resource": "arn:aws:cloudhsm:*:cluster/*"}, Decision.SILENT),
        ({"Action": "*", "Resource": "arn:aws:cloudhsm:${aws:PrincipalTag/where, 'eu-central-1'}"}, Decision.ALLOW),
    ],
    ids=str,
)
def test_actions_and_resources_are_matched(statement, expected):
    assert decision(statement) is expected


@pytest.mark.parametrize(
    ("name", "key", "value", "holds"),
    [
        ("StringEquals", "aws:ResourceTag/owner", "alice", True),
        ("StringEquals", "AWS:resourcetag/owner", ["bob", "alice"], True),
        ("StringEquals", "aws:ResourceTag/owner", "Alice", False),
        ("StringEqualsIgnoreCase", "aws:ResourceTag/owner", "Alice", True),
        ("StringEquals", "aws:ResourceTag/owner", "${aws:username}", True),
        ("StringEquals", "aws:ResourceTag/owner", "${aws:PrincipalTag/name}", False),
        ("StringEquals", "aws:ResourceTag/owner", ["${aws:PrincipalTag/name}", "alice"], True),
        ("StringNotEquals", "aws:ResourceTag/owner", "${aws:PrincipalTag/name}", True),
        ("StringEquals", "aws:ResourceTag/owner", "${aws:PrincipalTag/name, 'alice'}", True),
        ("StringEquals", "aws:ResourceTag/owner", "${aws:username, 'bob'}", True),
        ("StringEquals", "aws:ResourceTag/owner", "*", False),
        ("StringLike", "aws:ResourceTag/owner", "a*e", True),
        ("StringLike", "aws:ResourceTag/owner", "a${*}e", False),
        ("StringNotEquals", "aws:ResourceTag/owner", ["bob", "carol"], True),
        ("StringNotEquals", "aws:ResourceTag/owner", ["bob", "alice"], False),
        ("StringNotEquals", "aws:ResourceTag/none", "x", True),
        ("StringEquals", "aws:ResourceTag/none", "x", False),
        ("StringEqualsIfExists", "aws:ResourceTag/none", "x", True),
        ("Null", "aws:ResourceTag/none", "true", True),
        ("Null", "aws:ResourceTag/owner", True, False),
        ("Null", "aws:ResourceTag/none", "True", True),
        ("BinaryEquals", "aws:ResourceTag/owner", "YWxpY2U=", True),
        ("NumericGreaterThan", "aws:ResourceTag/level", 6, True),
        ("NumericGreaterThan", "aws:ResourceTag/owner", 6, False),
        ("IpAddress", "aws:SourceIp", "127.0.0.0/8", True),
        ("NotIpAddress", "aws:SourceIp", ["10.0.0.0/8"], True),
        ("ForAllValues:StringEquals", "aws:TagKeys", ["team", "stage", "owner"], True),
        ("ForAllValues:StringEquals", "aws:TagKeys", ["team"], False),
        ("ForAnyValue:StringEquals", "aws:TagKeys", ["stage"], True),
        ("ForAnyValue:StringEquals", "aws:TagKeys", ["owner"], False),
        ("ForAllValues:StringEquals", "aws:CalledVia", ["x"], True),
        ("ForAnyValue:StringEquals", "aws:CalledVia", ["x"], False),
        ("ForAnyValue:StringNotEquals", "aws:CalledVia", ["x"], False),
        ("DateLessThan", "aws:CurrentTime", "2026-07-01", True),
        ("DateLessThan", "aws:CurrentTime", "2026-06-30T12:00:00Z", False),
        ("DateGreaterThan", "aws:CurrentTime", 1782800000, True),
    ],
)
def test_condition_operators_compare_as_with_aws(name, key, value, holds):
    expected = Decision.ALLOW if holds else Decision.SILENT
    assert decision({"Action": "*", "Condition": {name: {key: value}}}) is expected


@pytest.mark.parametrize(
    ("change", "message"),
    [
        ({"Effect": "allow"}, "Allow or Deny"),
        ({"Actions": "*"}, "cannot have Actions"),
        ({"Action": None}, "Action of a statement"),
        ({"Action": {"s3": "*"}}, "Action of a statement"),
        ({"NotAction": "*"}, 'either "Action" or "NotAction"'),
        ({"Condition": ["x"]}, "Condition"),
        ({"Condition": {"StringEqual": {"a": "b"}}}, "StringEqual"),
        ({"Condition": {"StringEquals": {"a": {"b": "c"}}}}, "condition on a"),
        ({"Condition": {"NotIpAddress": {"aws:SourceIp": "10.0.0.0/33"}}}, "does not accept '10.0.0.0/33'"),
        ({"Condition": {"DateLessThan": {"aws:CurrentTime": ["2026-13-01"]}}}, "does not accept '2026-13-01'"),
        ({"Condition": {"NumericEquals": {"a": "one"}}}, "does not accept 'one'"),
        ({"Condition": {"Bool": {"aws:SecureTransport": "no"}}}, "does not accept 'no'"),
        ({"Condition": {"ArnLike": {"aws:PrincipalArn": "alice"}}}, "does not accept 'alice'"),
        ({"Condition": {"NumericEquals": {"a": "${aws:username}"}}}, "does not accept '.*username"),
        ({"Condition": {"NotIpAddress": {"aws:SourceIp": "${aws:SourceIp}"}}}, "does not accept '.*SourceIp"),
        ({"Condition": {"StringEquals": {"aws:ResourceTag/${aws:username}": "x"}}}, "condition key aws:ResourceTag"),
        ({"Principal": {"AWS": "*"}}, "cannot have Principal"),
        ({"Sid": "a b"}, "Sid"),
        ({"Action": []}, "Action of a statement"),
        ({"Action": "DeleteCluster"}, "'DeleteCluster' matches nothing"),
        ({"Resource": "cluster-aaaaaaaaaaa"}, "^Resource cluster-aaaaaaaaaaa must be in ARN format"),
        ({"Resource": "*cluster*"}, "must be in ARN format"),
        ({"Resource": "arn:aws:kms:*:*:key/${aws:usrname}"}, "condition key aws:usrname"),
        ({"Condition": {"StringEquals": {"aws:username": "${aws:usrname, 'bob'}"}}}, "condition key aws:usrname"),
        ({"Condition": {"StringEquals": {"aws:username": "${aws:username"}}}, r"condition key \${aws:username"),
    ],
    ids=str,
)
def test_invalid_statement_is_refused(change, message):
    statement = {"Effect": "Allow", "Action": "*", "Resource": "*", **change}
    with pytest.raises(AwsError, match=message) as refusal:
        require_policy({"Version": "2012-10-17", "Statement": statement})
    assert refusal.value.code == "MalformedPolicyDocument"


@pytest.mark.parametrize(
    "policy",
    [
        None,
        [],
        "Allow",
        {},
        {"Version": "2012-10-17"},
        {"Statement": [7]},
        {"Version": "2012-10-18", "Statement": []},
        {"Statement": [], "Statements": []},
    ],
    ids=str,
)
def test_invalid_document_is_refused(policy):
    with pytest.raises(AwsError):
        require_policy(policy)


def test_statement_ids_must_be_unique():
    statement = {"Sid": "a", "Effect": "Allow", "Action": "*", "Resource": "*"}
    require_policy({"Statement": [statement, statement | {"Sid": "b"}]})
    with pytest.raises(AwsError, match="must be unique"):
        require_policy({"Statement": [statement, statement]})


def test_pattern_with_many_stars_is_matched_quickly():
    assert decision({"Action": "*", "Resource": "arn:" + "*a" * 5000}) is Decision.SILENT


def test_resource_with_many_unclosed_variables_is_checked_quickly():
    with pytest.raises(AwsError, match="six parts"):
        require_policy({"Statement": {"Effect": "Allow", "Action": "*", "Resource": "arn:" + "${" * 200_000}}, SESSION)


def test_duplicate_element_is_refused():
    twice = '"Condition": {"StringEquals": {"aws:username": "bob"}, "StringEquals": {"aws:PrincipalType": "User"}}'
    with pytest.raises(AwsError, match="StringEquals appears twice"):
        read_policy(f'{{"Statement": {{"Effect": "Deny", "Action": "*", "Resource": "*", {twice}}}}}')


@pytest.mark.parametrize("version", [{}, {"Version": "2008-10-17"}])
def test_old_policy_version_has_no_variables(version):
    condition = {"StringEquals": {"aws:ResourceTag/owner": "${aws:username}"}}
    policy = {**version, "Statement": {"Effect": "Allow", "Action": "*", "Resource": "*", "Condition": condition}}
    require_policy(policy)
    assert decide([policy], "kms:Encrypt", "*", REQUEST) is Decision.SILENT
    assert (
        decide([policy], "kms:Encrypt", "*", REQUEST | {"aws:ResourceTag/owner": "${aws:username}"}) is Decision.ALLOW
    )


@pytest.mark.parametrize(("effect", "decided"), [("Deny", Decision.DENY), ("Allow", Decision.SILENT)])
@pytest.mark.parametrize("name", ["StringEquals", "StringNotEqualsIfExists"])
def test_unknown_key_in_a_stored_policy_fails_closed(caplog, effect, decided, name):
    """Policies that are stored may have keys that are refused today."""
    key = f"aws:{effect}{name}"
    statement = {"Effect": effect, "Action": "kms:*", "Resource": "*", "Condition": {name: {key: "x"}}}
    for _ in range(2):
        assert decide([{"Statement": statement}], "kms:Encrypt", "*", REQUEST) is decided
    assert [vars(record)["key"] for record in caplog.records] == [key]
    assert decide([{"Statement": statement}], "ec2:DescribeVpcs", "*", REQUEST) is Decision.SILENT


def test_variables_in_a_stored_policy_keep_working(customer):
    """In policies stored before version 0.2.0 they worked without a Version too."""
    condition = {"StringEquals": {"aws:username": "${aws:username}"}}
    own = {"Effect": "Allow", "Action": "*", "Resource": "*", "Condition": condition}
    for form, expected in ((None, Decision.ALLOW), (2, Decision.SILENT)):
        key = customer.identities.add_user("carol", policy={"Statement": [own]})
        ((place, name, record),) = (each for each in customer.users.scan("user") if each[1] == "carol")
        customer.users.put("user", place, name, {**record, "form": form})
        policies = customer.identities.caller(key).policies
        assert decide(policies, "cloudhsm:DeleteCluster", MINE, {"aws:username": "carol"}) is expected


STREAM = "arn:aws:logs:eu-central-1:111122223333:log-group:alice:log-stream:b"


@pytest.mark.parametrize(
    ("value", "pattern", "in_condition", "as_resource"),
    [
        (STREAM, "*", True, True),
        (STREAM, "arn:*:logs:eu-*:*:log-group:*", True, True),
        (STREAM, "arn:aws:logs:*:*:log*${aws:username}*b", True, True),
        (STREAM, "arn:aws:logs:*:log-group:alice:*", False, True),
        (STREAM, "arn:aws:logs:eu-central-1?111122223333:log-group:*:*", False, True),
        (STREAM, "arn:aws:logs:*", False, True),
        (STREAM, "arn:aws:logs:*:*:LOG-GROUP:*", False, False),
        ("alice", "*", False, True),
    ],
)
def test_star_matches_across_arn_parts_only_in_a_resource(value, pattern, in_condition, as_resource):
    def allows(**more: Any) -> bool:
        statement = {"Effect": "Allow", "Action": "*", **more}
        context = REQUEST | {"aws:SourceArn": value}
        policy = {"Version": "2012-10-17", "Statement": statement}
        return decide([policy], "logs:GetLogEvents", value, context) is Decision.ALLOW

    for name in ("ArnLike", "ArnEquals", "ArnNotLike", "ArnNotEquals"):
        assert allows(Condition={name: {"aws:SourceArn": pattern}}) is (in_condition != ("Not" in name))
    assert allows(Resource=pattern) == as_resource
    assert allows(NotResource=pattern) == (not as_resource)


def test_variable_can_be_a_whole_arn():
    statement = {"Effect": "Allow", "Action": "*", "Condition": {"ArnEquals": {"aws:SourceArn": "${aws:PrincipalArn}"}}}
    context = {"aws:SourceArn": MINE, "aws:PrincipalArn": MINE}
    assert decide([{"Version": "2012-10-17", "Statement": statement}], "kms:Encrypt", "*", context) is Decision.ALLOW


def test_size_counts_white_space_only_in_strings():
    policy = {"Id": 'a "b" \\', "Statement": [{"Sid": " c "}]}
    assert policy_size(json.dumps(policy, indent=4)) == len(json.dumps(policy, separators=(",", ":")))


@pytest.mark.parametrize(
    ("statement", "code", "message"),
    [
        ({"Action": "*", "Resource": "arn:aws:s3"}, "MalformedPolicyDocument", "The following resources are invalid :"),
        ({"Resource": "*"}, "MalformedPolicyDocument", "Missing required field Action"),
        ({"Action": "*", "Resource": "*", "Sid": "a" * 2000}, "PackedPolicyTooLarge", "A session policy has at most"),
    ],
)
def test_invalid_session_policy_is_refused(statement, code, message):
    with pytest.raises(AwsError, match=f"^{message}") as refusal:
        read_policy(json.dumps({"Statement": {"Effect": "Allow", **statement}}), SESSION)
    assert refusal.value.code == code
