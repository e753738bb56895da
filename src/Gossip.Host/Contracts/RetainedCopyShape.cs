namespace Gossip.Host.Contracts;

/// <summary>The result of <c>gossip mqtt retained copy</c>.</summary>
/// <param name="Copied">The messages that were written.</param>
/// <param name="Unchanged">The messages that the node already had.</param>
/// <param name="Kept">The names for which the node keeps another value or a deletion.</param>
/// <param name="Refused">The messages that the node has refused.</param>
internal sealed record RetainedCopyShape(
    int Copied, int Unchanged, string[] Kept, RefusedNameShape[] Refused)
{
    /// <summary>The messages that the broker counts but has not sent, if that is known.</summary>
    public int? Missing { get; init; }

    /// <summary>The values of an earlier copy that were deleted, because the broker lacks them.
    /// </summary>
    public int Deleted { get; init; }

    /// <summary>The names of an earlier copy that remain, although the broker has not sent them.
    /// </summary>
    public string[] Stale { get; init; } = [];
}

internal sealed record RefusedNameShape(string Name, string Reason);
