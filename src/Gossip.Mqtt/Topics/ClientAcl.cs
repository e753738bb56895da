namespace Gossip.Mqtt.Topics;

/// <summary>What one version of an ACL file grants one client.</summary>
internal sealed record ClientAcl(AclRights Publish, AclRights Subscribe)
{
    public bool Includes(ClientAcl other) =>
        Publish.Includes(other.Publish) && Subscribe.Includes(other.Subscribe);
}
