namespace Gossip.Mqtt.Topics;

/// <summary>What one version of an ACL file grants one client.</summary>
internal sealed record ClientAcl(AclRights Publish, AclRights Subscribe)
{
    private bool AllowsAnything => Publish.AllowsSomeOf("#") || Subscribe.AllowsSomeOf("#")
        || Subscribe.AllowsSomeOf("$SYS/#");

    /// <summary>
    /// Describes an earlier right that the client relies on and has lost, or returns null. Other
    /// losses need not end a connection, because each message is checked.
    /// </summary>
    public string? FindLossSince(ClientAcl earlier, RightsInUse used) =>
        Array.Find(used.Names, name => !Publish.Allows(name) && earlier.Publish.Allows(name))
            is { } lostName
            ? $"the right to publish under '{lostName}'"
        : Array.Find(used.Filters, filter =>
            !Subscribe.AllowsSomeOf(filter) && earlier.Subscribe.AllowsSomeOf(filter))
            is { } lostFilter
            ? $"the right to its subscription '{lostFilter}'"
        : !AllowsAnything && earlier.AllowsAnything ? "all of its rights"
        : null;
}
