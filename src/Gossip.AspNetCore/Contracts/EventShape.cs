namespace Gossip.AspNetCore.Contracts;

/// <summary>
/// An event of a node: a stable name, the time when the API sent it, and the fields of this kind of
/// event. Others are left out.
/// </summary>
internal sealed record EventShape(string Event, long Time)
{
    public string? Topic { get; init; }

    public string? Log { get; init; }

    public long? Seq { get; init; }

    public string? Entry { get; init; }

    public int? Payloads { get; init; }

    public string? Peer { get; init; }

    public string? Address { get; init; }

    /// <summary>New reputation of a peer: good, quarantined, banned or blocked.</summary>
    public string? Standing { get; init; }

    public string? Reason { get; init; }

    public bool? Equal { get; init; }

    public string? Outcome { get; init; }

    public long? Sent { get; init; }

    public long? Received { get; init; }

    public double? Seconds { get; init; }

    /// <summary>The key that follows the author's.</summary>
    public string? Successor { get; init; }

    /// <summary>Kind of a closure: fork, end, rotation or revocation.</summary>
    public string? Kind { get; init; }

    public long? Slot { get; init; }

    public long? Undelivered { get; init; }

    public long? SilentSince { get; init; }

    public string? Actor { get; init; }

    public long? Position { get; init; }

    public string? Error { get; init; }

    /// <summary>Author of an attestation or erasure, or the identity that got a new key.</summary>
    public string? Author { get; init; }

    /// <summary>Identity that an attestation is about.</summary>
    public string? Subject { get; init; }

    /// <summary>Weight of an attestation; 0 withdraws it.</summary>
    public double? Weight { get; init; }

    /// <summary>Number of events left out here, because the reader was too slow.</summary>
    public long? Missed { get; init; }
}
