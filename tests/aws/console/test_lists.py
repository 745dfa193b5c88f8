"""What the console's lists say about their resources, and to whom."""

from aws.console.visitor import denied, logged_in, text
from aws.kms.calls import new_key
from bridge.aws.core.records import tag_list
from support.aws.customer import Customer
from support.cli.command import answer, run


def test_clusters_show_their_name_and_first_tags(customer, visitor):
    tags = dict.fromkeys("abcdefgh", "1") | {"a": "", "Name": "payments"}
    cluster = customer.new_cluster(TagList=tag_list(tags))

    assert f"{cluster} payments a b=1 c=1 d=1 e=1 f=1 2 more" in visitor.read("/")


def test_backups_show_their_tags_and_their_clusters_name(home):
    customer = Customer(home)
    (described,) = customer.backups()
    backup = described["BackupId"]
    cluster = described["ClusterId"]
    customer.cloudhsm.tag_resource(ResourceId=cluster, TagList=tag_list({"Name": "payments"}))
    customer.cloudhsm.tag_resource(ResourceId=backup, TagList=tag_list({"Name": "monday", "team": "blue"}))
    assert f"{backup} monday team=blue Ready {cluster} payments" in logged_in(customer).read("/backups")

    limited = denied(customer, "cloudhsm:DescribeClusters").read("/backups")
    assert backup in limited
    assert "payments" not in limited
    assert "hsmbridge init" not in limited


def test_only_the_cluster_of_init_is_marked(home):
    customer = Customer(home)
    (own,) = customer.hsm.homes.all()
    other = customer.new_cluster()
    visitor = logged_in(customer)

    assert f"{own} Created by hsmbridge init" in visitor.read("/")
    assert f"{other} Uninitialized" in visitor.read("/")
    assert "Created by hsmbridge init" in visitor.read(f"/clusters/{own}/log")


def test_clone_is_not_marked_as_the_cluster_of_init(home, tmp_path):
    answer(run(home, {}, "cluster", "clone", tmp_path / "clone"))

    assert "Restored or cloned by hsmbridge cluster" in logged_in(Customer(tmp_path / "clone")).read("/")


def test_kms_keys_show_their_tags_and_description_as_text(customer, visitor):
    key = new_key(customer.client("kms"), Description='"><i>cards')

    visitor.submit(f"/kms/{key}", "tag", key="team", value="blue")
    assert f'{key} team=blue "><i>cards Enabled' in visitor.read("/kms")

    assert "blue" not in text(visitor.submit(f"/kms/{key}", "untag", key="team"))


def test_kms_pages_leave_out_denied_tags_and_aliases(customer):
    client = customer.client("kms")
    key = new_key(client, Tags=[{"TagKey": "team", "TagValue": "blue"}])
    client.create_alias(AliasName="alias/cards", TargetKeyId=key)
    visitor = denied(customer, "kms:ListResourceTags", "kms:ListAliases")

    assert f"{key} Enabled" in visitor.read("/kms")
    assert "You may not view this key's aliases. You may not view this key's tags." in visitor.read(f"/kms/{key}")


def test_subnets_show_their_name(customer, visitor):
    ec2 = customer.client("ec2")
    subnet = ec2.describe_subnets()["Subnets"][0]["SubnetId"]
    ec2.create_tags(Resources=[subnet], Tags=tag_list({"Name": "private-a"}))

    assert f"{subnet} private-a" in visitor.read("/create")
