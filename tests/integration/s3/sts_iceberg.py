"""Two Iceberg tables, each with credentials such as a catalog vends. The name of one is a prefix of the other's."""

import pyarrow
from pyiceberg.catalog.sql import SqlCatalog
from s3_harness import check, finish
from sts_common import OTHER, ROOT, WORK, allow, assume, client, policy

ROWS = pyarrow.table({"id": range(1000), "item": [f"item {i}" for i in range(1000)]})
root = client("s3", ROOT)


def catalog_for(table, actions=("s3:GetObject", "s3:PutObject", "s3:DeleteObject", "s3:AbortMultipartUpload")):
    credentials = assume(ROOT, RoleSessionName=table, Policy=policy(
        allow(actions, f"lake/sales/{table}/*"), allow("s3:GetBucketLocation", "lake"),
        allow("s3:ListBucket", "lake", Condition={"StringLike": {"s3:prefix": f"sales/{table}/*"}}),
        {"Effect": "Allow", "Action": ["kms:Decrypt", "kms:GenerateDataKey"], "Resource": "arn:aws:kms:us-east-1:123456789012:key/*"}))
    return SqlCatalog("lake", **{
        "uri": f"sqlite:///{WORK}/catalog.db", "warehouse": "s3://lake", "s3.endpoint": OTHER, "s3.region": "us-east-1",
        "s3.access-key-id": credentials["AccessKeyId"], "s3.secret-access-key": credentials["SecretAccessKey"],
        "s3.session-token": credentials["SessionToken"]})


def denied(what, call, *arguments):
    try:
        call(*arguments)
    except OSError as error:
        check(f"{what} is denied", isinstance(error, PermissionError) or "ACCESS_DENIED" in str(error), error)
    else:
        check(f"{what} is denied", False)


def contents():
    return root.list_objects_v2(Bucket="lake")["Contents"]


root.create_bucket(Bucket="lake")
catalog = catalog_for("orders")
catalog.create_namespace("sales")
orders = catalog.create_table("sales.orders", ROWS.schema)
orders.append(ROWS)
orders.append(ROWS)
orders.delete("id < 100")
neighbour = catalog_for("orders_eu").create_table("sales.orders_eu", ROWS.schema)
neighbour.append(ROWS)
read_only = catalog_for("orders", "s3:GetObject").load_table("sales.orders")
check("the rows are read back", sorted(read_only.scan().to_arrow()["id"].to_pylist()) == sorted([*range(100, 1000)] * 2))

before = contents()
denied("an append with credentials to read", read_only.append, ROWS)
denied("loading the other table", catalog.load_table, "sales.orders_eu")
denied("creating a table", catalog.create_table, "sales.returns", ROWS.schema)
neighbour.io = orders.io
denied("a scan of the other table", lambda: neighbour.scan().to_arrow())
denied("an append to the other table", neighbour.append, ROWS)
denied("deleting the other table's metadata", orders.io.delete, neighbour.metadata_location)
check("the refused calls changed nothing", contents() == before)
finish()
