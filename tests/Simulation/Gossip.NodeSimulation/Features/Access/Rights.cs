namespace Gossip.NodeSimulation;

/// <summary>
/// What the owner has done to one key. A call that fails may have had its effect, so the flags are
/// set when it begins.
/// </summary>
internal sealed class Rights
{
    public bool WasInvited { get; set; }

    public bool WasWriter { get; set; }

    public bool WasRevoked { get; set; }

    /// <summary>When its revocation was complete; null if an invitation may have followed.
    /// </summary>
    public TimeSpan? RevokedAt { get; set; }

    /// <summary>Since when it has no right to write; null if it may have one.</summary>
    public TimeSpan? DeniedAt { get; set; } = TimeSpan.Zero;

    /// <summary>Since when it has the right to write; null if it may have none.</summary>
    public TimeSpan? AllowedAt { get; set; }
}
