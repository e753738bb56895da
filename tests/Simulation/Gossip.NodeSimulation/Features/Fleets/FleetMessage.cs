namespace Gossip.NodeSimulation;

/// <summary>The kinds of topics in a fleet.</summary>
internal enum FleetChannel
{
    /// <summary>The topic of one site, which serves both directions.</summary>
    Site,

    /// <summary>The latest values of one site.</summary>
    Values,

    /// <summary>The topic that the hub writes and all sites read.</summary>
    Common,

    /// <summary>A public topic of the hub. Sites join it too, but lack the member secret.</summary>
    Public,
}

/// <summary>What the publisher of a message or a value knows about it.</summary>
/// <param name="Marker">The whole content.</param>
/// <param name="Sender">The machine that published it.</param>
/// <param name="Channel">The kind of its topic.</param>
/// <param name="Site">The site to which that topic belongs, if any.</param>
/// <param name="SentAt">When the publish began.</param>
internal sealed record FleetMessage(
    string Marker, Machine Sender, FleetChannel Channel, string? Site, TimeSpan SentAt)
{
    public bool IsAcknowledged { get; set; }

    /// <summary>Whether its site published it while the hub had removed that site.</summary>
    public bool IsIllegal { get; set; }

    public bool IsFor(Machine reader) =>
        !reader.IsSite || Channel == FleetChannel.Common || Site == reader.Original.Name;

    public override string ToString() => Marker;
}
