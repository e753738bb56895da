using Gossip.Actors.Packages;

namespace Gossip.Mqtt.Access;

/// <summary>The options of one address, and the files that they name.</summary>
internal sealed record AddressRules(AddressAccess Options)
{
    public WatchedFiles<PasswordFile>? Passwords { get; init; }

    public WatchedFiles<AclFile>? Acl { get; init; }

    public WatchedFiles<ClientTrust>? Trust { get; init; }

    public bool HasFiles => Passwords is not null || Acl is not null || Trust is not null;
}
