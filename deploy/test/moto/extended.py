"""Runs moto with the few operations that the module needs and moto lacks. Like moto's own, they only keep records."""

import uuid
from typing import Any

from moto.applicationautoscaling.responses import ApplicationAutoScalingResponse
from moto.cloudfront.responses import CloudFrontResponse
from moto.core.responses import ActionResult, EmptyResult
from moto.elasticache.responses import ElastiCacheResponse
from moto.server import main


def add_policy(name: str, kind: str) -> None:
    """Adds the operations that create, get, and delete one kind of CloudFront's policies."""
    policies: dict[str, Any] = {}

    def answer(key: str) -> Any:
        return ActionResult({kind: {"Id": key, f"{kind}Config": policies[key]}, "ETag": key})

    def create(self: Any) -> Any:
        key = str(uuid.uuid4())
        policies[key] = self._get_param(f"{kind}Config")
        return answer(key)

    def delete(self: Any) -> Any:
        del policies[self._get_param("Id")]
        return EmptyResult()

    setattr(CloudFrontResponse, f"create_{name}", create)
    setattr(CloudFrontResponse, f"get_{name}", lambda self: answer(self._get_param("Id")))
    setattr(CloudFrontResponse, f"delete_{name}", delete)


def add_cache_members() -> None:
    """Describes the members of a replication group, from which the provider reads most of its settings."""
    members: dict[str, Any] = {}
    create_group = ElastiCacheResponse.create_replication_group

    def create(self: Any) -> Any:
        copied = ["Engine", "CacheNodeType", "CacheSubnetGroupName", "AtRestEncryptionEnabled", "TransitEncryptionEnabled"]
        group, count = self._get_param("ReplicationGroupId"), self._get_int_param("NumCacheClusters")
        members[group] = {name: self._get_param(name) for name in copied} | {
            "EngineVersion": self._get_param("EngineVersion") + ".0",
            "SecurityGroups": [{"SecurityGroupId": key} for key in self._get_param("SecurityGroupIds")],
            "CacheClusterStatus": "available",
        }
        result = create_group(self)
        self.elasticache_backend.replication_groups[group].member_clusters = [f"{group}-{n + 1:03}" for n in range(count)]
        return result

    def describe(self: Any) -> Any:
        name = self._get_param("CacheClusterId")
        return ActionResult({"CacheClusters": [members[name.rpartition("-")[0]] | {"CacheClusterId": name}]})

    ElastiCacheResponse.create_replication_group = create
    ElastiCacheResponse.describe_cache_clusters = describe


add_policy("cache_policy", "CachePolicy")
add_policy("origin_request_policy", "OriginRequestPolicy")
add_cache_members()
ApplicationAutoScalingResponse.list_tags_for_resource = lambda self: ActionResult({"Tags": {}})
main()
