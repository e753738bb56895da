namespace Gossip.Actors.Node.Frame.Reports;

/// <summary>What this node knows about another one, even while they are not connected.</summary>
internal sealed record RememberedPeer(Did Did)
{
    /// <summary>Short, because a pod that was replaced at a new address never returns.</summary>
    private static readonly TimeSpan ListenerLifetime = TimeSpan.FromDays(1);

    /// <summary>A node that only dials out may be switched off for several days.</summary>
    private static readonly TimeSpan DialerLifetime = TimeSpan.FromDays(7);

    public string? Name { get; init; }

    /// <summary>Where the peer listens; empty if it only dials out.</summary>
    public string Address { get; init; } = "";

    /// <summary>Where this node last reached it, which may differ; empty if it never did.</summary>
    public string DialedAddress { get; init; } = "";

    /// <summary>When it was last connected, in Unix milliseconds; 0 for never.</summary>
    public long LastSeen { get; init; }

    public bool IsMember { get; init; }

    /// <summary>Its last <see cref="ProtocolLimits.Level"/>; 0 if an earlier release has seen it.
    /// </summary>
    public uint Level { get; init; }

    /// <summary>Whether another node has come with its name or address while it was away.</summary>
    public bool IsReplaced { get; init; }

    /// <summary>Whether it is gone for good; see <see cref="PeerDepartures"/>.</summary>
    public bool IsRemoved { get; init; }

    public bool IsAt(string address) =>
        address.Length > 0 && (address == Address || address == DialedAddress);

    /// <summary>Whether operators still want to see the peer although it is away.</summary>
    public bool IsExpected(bool isInvited, long now) =>
        (isInvited || Name is not null) && MayReturn(isInvited, now);

    public bool MayReturn(bool isInvited, long now)
    {
        var lifetime = Address.Length > 0 ? ListenerLifetime : DialerLifetime;
        var isRecent = now - LastSeen < lifetime.TotalMilliseconds;
        return !IsRemoved && (isInvited || (!IsReplaced && isRecent));
    }
}
