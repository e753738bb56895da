namespace Gossip.Actors.Protocol.Access;

/// <summary>Whether a topic's policy admits a log.</summary>
internal enum PermissionState
{
    Admitted,

    /// <summary>The log's invitation is not held here yet, and may never come.</summary>
    Unknown,

    Refused,
}

/// <summary>
/// Permission of one log. Slots from <paramref name="End"/> on are revoked (beyond all slots:
/// none); <paramref name="Last"/> is the last slot that the log may use. With
/// <paramref name="OnlyRotates"/>, a reader's log may hold nothing but a key rotation.
/// </summary>
internal sealed record LogPermission(
    PermissionState PermissionState, bool IsPolicyLog, bool OnlyRotates, long End, long Last);
