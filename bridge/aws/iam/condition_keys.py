"""The condition keys that policies may use, and their values for a request.

The table lists AWS's keys: IAM user guide, "reference_policies_condition-keys", and each service's page in the service
authorization reference. As with AWS, a request does not have all of them.
"""

from __future__ import annotations

import re
from collections.abc import Mapping, Sequence
from contextlib import suppress
from datetime import UTC, datetime
from functools import lru_cache
from ipaddress import ip_address

from bridge.aws.core.service import Call, Caller, Resource, Session
from bridge.aws.iam.condition_operators import Context

_KEYS: Mapping[str, str] = {
    "aws": """
        AssumedRoot CalledVia CalledViaAWSMCP CalledViaFirst CalledViaLast ChatbotSourceArn CurrentTime
        Ec2InstanceSourcePrivateIPv4 Ec2InstanceSourceVpc EpochTime FederatedProvider IsMcpServiceAction
        MultiFactorAuthAge MultiFactorAuthPresent PrincipalAccount PrincipalArn PrincipalIsAWSService PrincipalOrgID
        PrincipalOrgMasterAccountId PrincipalOrgPaths PrincipalServiceName PrincipalServiceNamesList PrincipalTag/*
        PrincipalType Referer RequestedRegion RequestTag/* ResourceAccount ResourceOrgID ResourceOrgPaths ResourceTag/*
        SecureTransport SignInSessionArn SourceAccount SourceArn SourceIdentity SourceIp SourceOrgID SourceOrgPaths
        SourceOwner SourceVpc SourceVpcArn SourceVpce TagKeys TokenIssueTime UserAgent userid username ViaAWSMCPService
        ViaAWSService VpceAccount VpceOrgID VpceOrgPaths VpcSourceIp
        IdentityCenterInstanceArn IdentityStoreArn OriginIdentity/* TransactionContext/* WorkloadAttestation/*
        """,
    "cloudhsm": "",
    "cloudwatch": """
        AlarmActions AlarmTagsPropagationEnabled HasAccessGrant namespace requestInsightRuleLogGroups
        requestManagedResourceARNs ResourceArn
        """,
    "ec2": """
        AccepterVpc Add/group Add/userId AllocationId AssociatePublicIpAddress Attribute Attribute/* AuthenticationType
        AuthorizedService AuthorizedUser AutoPlacement AvailabilityZone AvailabilityZoneId BootModeOverride
        CapacityReservationFleet ClientRootCertificateChainArn CloudwatchLogGroupArn CloudwatchLogStreamArn
        CommitmentDuration CpuOptionsAmdSevSnp CreateAction CreateDate DestinationCapacityReservationId DhcpOptionsID
        DirectoryArn Domain DPDTimeoutSeconds EbsOptimized ElasticGpuType Encrypted EndDate EndDateType EphemeralStorage
        FisActionId FisTargetArns GatewayType HostRecovery IKEVersions ImageID ImageType InsideTunnelCidr
        InsideTunnelIpv6Cidr InstanceAutoRecovery InstanceBandwidthWeighting InstanceCount InstanceID InstanceMarketType
        InstanceMatchCriteria InstanceMetadataTags InstancePlatform InstanceProfile InstanceType InternetGatewayID
        InterruptibleCapacityReservationId InterruptionType IpamPrefixListResolverTargetId Ipv4IpamPoolId Ipv6IpamPoolId
        IsInterruptible IsLaunchTemplateResource KeyPairName KeyPairType KmsKeyId LaunchTemplate Location
        ManagedResourceOperator MetadataHttpEndpoint MetadataHttpPutResponseHopLimit MetadataHttpTokens NetworkAclID
        NetworkInterfaceID NewInstanceProfile osuser OutpostArn Owner ParentSnapshot ParentVolume Permission
        Phase1DHGroup Phase1EncryptionAlgorithms Phase1IntegrityAlgorithms Phase1LifetimeSeconds Phase2DHGroup
        Phase2EncryptionAlgorithms Phase2IntegrityAlgorithms Phase2LifetimeSeconds PlacementGroup PlacementGroupName
        PlacementGroupStrategy ProductCode Public PublicIpAddress Quantity Region RekeyFuzzPercentage
        RekeyMarginTimeSeconds Remove/group Remove/userId ReplayWindowSizePackets RequesterVpc
        ReservedInstancesOfferingType ResourceTag/* RoleDelivery RootDeviceType RouteTableID RoutingType SamlProviderArn
        SecurityGroupID ServerCertificateArn SnapshotCoolOffPeriod SnapshotID SnapshotLockDuration SnapshotTime
        SourceAvailabilityZone SourceCapacityReservationId SourceInstanceARN SourceOutpostArn Subnet SubnetID
        TargetInstanceCount Tenancy transitGatewayAttachmentId transitGatewayConnectPeerId transitGatewayId
        transitGatewayMeteringPolicyId transitGatewayMulticastDomainId transitGatewayPolicyTableId
        transitGatewayRouteTableAnnouncementId transitGatewayRouteTableId VolumeID VolumeInitializationRate VolumeIops
        VolumeSize VolumeThroughput VolumeType Vpc VpceMultiRegion VpcePrivateDnsPreference
        VpcePrivateDnsSpecifiedDomains VpceServiceName VpceServiceOwner VpceServicePrivateDnsName VpceServiceRegion
        VpceSupportedRegion VpcID VpcPeeringConnectionID
        """,
    "iam": """
        AssociatedResourceArn AWSServiceName DelegationDuration DelegationRequestOwner FIDO-certification
        FIDO-FIPS-140-2-certification FIDO-FIPS-140-3-certification NotificationChannel OrganizationsPolicyId
        PassedToService PermissionsBoundary PolicyARN RegisterSecurityKey ResourceTag/* ServiceSpecificCredentialAgeDays
        ServiceSpecificCredentialServiceName TemplateArn AccountPropertyNamespaces RoleTemplateARN
        """,
    "kms": """
        BypassPolicyLockoutSafetyCheck CallerAccount CustomerMasterKeySpec CustomerMasterKeyUsage DataKeyPairSpec
        EncapsulationAlgorithm EncryptionAlgorithm EncryptionContext:* EncryptionContextKeys ExpirationModel
        GrantConstraintSourceArn GrantConstraintType GranteePrincipal GranteeServicePrincipal GrantIsForAWSResource
        GrantOperations KeyAgreementAlgorithm KeyOrigin KeySpec KeyUsage MacAlgorithm MessageType MultiRegion
        MultiRegionKeyType PrimaryRegion RecipientAttestation:* ReEncryptOnSameKey ReplicaRegion RequestAlias
        ResourceAliases RetiringPrincipal RetiringServicePrincipal RotationPeriodInDays
        ScheduleKeyDeletionPendingWindowInDays SigningAlgorithm TrailingDaysWithoutKeyUsage ValidTo ViaService
        WrappingAlgorithm WrappingKeySpec PolicyName
        """,
    "logs": "data_source_name data_source_type DeliveryDestinationResourceArn LogGeneratingResourceArns",
    "sts": """
        AWSServiceName DurationSeconds ExternalId IdentityTokenAudience IdentityTokenScope RequestContext/*
        RequestContextProviders RoleAuthorizedByIdp RoleSessionName SigningAlgorithm SourceIdentity SubjectMode
        TaskPolicyArn TokenType TransitiveTagKeys
        """,
}
"""By service. A star stands for a name that the policy's author chooses, such as a tag key."""

_ROLE_SESSION_KEYS = """
    codebuild:BuildArn codebuild:ProjectArn glue:CredentialIssuingService glue:RoleAssumedBy identitystore:UserId
    lambda:SourceFunctionArn ssm:SourceInstanceArn
    """
"""Keys of other services that a role's requests to any service can have."""

_NAMES = [
    *_ROLE_SESSION_KEYS.split(),
    *(f"{service}:{name}" for service, names in _KEYS.items() for name in names.split()),
]
_KNOWN = re.compile("|".join(re.escape(name).replace(r"\*", ".+") for name in _NAMES), re.IGNORECASE)

_PROVIDER_KEY = re.compile(r"(?:saml|[a-z0-9-]+(?:\.[a-z0-9-]+)+(?:/[^:]*)?):.+", re.IGNORECASE)
"""An identity provider's claim, such as ``accounts.google.com:sub``."""

_SERVICE_KEY = re.compile(r"([a-z0-9-]+):.+", re.IGNORECASE)


@lru_cache(maxsize=1024)
def is_known_key(key: str, services: frozenset[str]) -> bool:
    """Return whether a statement may use a condition key, ignoring case.

    ``services`` are the lower-case prefixes of its actions, or ``*``. Any key of a service that hsmbridge lacks is
    accepted.
    """
    if "${" in key:
        return False  # only values have variables
    if _KNOWN.fullmatch(key) or _PROVIDER_KEY.fullmatch(key):
        return True

    match = _SERVICE_KEY.fullmatch(key)
    if match is None:
        return False

    service = match[1].lower()
    if service in _KEYS:
        return False
    return service in services or not (services & {"*", *_KEYS})


def context_of(resource: Resource, call: Call) -> Context:
    """Return the condition keys of a request."""
    context = _tag_keys(resource, call)

    client = call.client
    if client.agent:
        context["aws:UserAgent"] = client.agent
    if client.referer:
        context["aws:Referer"] = client.referer

    caller = call.caller
    resource_account = caller.account
    if resource.arn != "*":
        resource_account = resource.arn.split(":")[4]

    return {
        **context,
        "aws:CurrentTime": _date(call.now),
        "aws:EpochTime": str(int(call.now)),
        "aws:PrincipalIsAWSService": "false",
        "aws:RequestedRegion": call.place.region,
        "aws:ResourceAccount": resource_account,
        "aws:SecureTransport": _secure_transport(client.address),
        "aws:SourceIp": client.address,
        "aws:ViaAWSMCPService": "false",
        "aws:ViaAWSService": "false",
        **(caller.web_identity or _principal_keys(caller)),
        **resource.context,
    }


def _tag_keys(resource: Resource, call: Call) -> dict[str, str | Sequence[str]]:
    keys: dict[str, str | Sequence[str]] = {}
    for key, value in resource.tags.items():
        keys[f"aws:ResourceTag/{key}"] = value
    for key, value in resource.new_tags.items():
        keys[f"aws:RequestTag/{key}"] = value

    removed = call.params.get("TagKeyList") or call.params.get("TagKeys") or ()
    if changed := [*resource.new_tags, *removed]:
        keys["aws:TagKeys"] = changed
    return keys


def _principal_keys(caller: Caller) -> dict[str, str]:
    keys = {
        "aws:PrincipalAccount": caller.account,
        "aws:PrincipalArn": caller.principal,
        "aws:userid": caller.identifier,
    }
    if caller.is_role:
        keys["aws:PrincipalType"] = "AssumedRole"
    else:
        keys["aws:PrincipalType"] = "User"
        keys["aws:username"] = caller.user

    if caller.session:
        keys |= _session_keys(caller.session)
    return keys


def _session_keys(session: Session) -> dict[str, str]:
    keys = dict(session.federated)
    for key, value in session.tags.items():
        keys[f"aws:PrincipalTag/{key}"] = value
    if session.source_identity:
        keys["aws:SourceIdentity"] = session.source_identity

    keys["aws:MultiFactorAuthPresent"] = "false"
    keys["aws:TokenIssueTime"] = _date(session.issued)
    return keys


def _date(seconds: float) -> str:
    return datetime.fromtimestamp(int(seconds), UTC).isoformat().replace("+00:00", "Z")


@lru_cache(maxsize=64)
def _secure_transport(address: str) -> str:
    """Return ``aws:SecureTransport``. A request over loopback stands in for AWS's HTTPS."""
    with suppress(ValueError):
        return str(ip_address(address).is_loopback).lower()
    return "false"
