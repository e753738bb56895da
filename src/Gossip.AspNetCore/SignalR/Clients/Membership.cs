namespace Gossip.AspNetCore.SignalR.Clients;

/// <summary>Says from when on a client gets the messages for an audience.</summary>
/// <param name="Since">When the client became a member.</param>
/// <param name="Excludes">Tells whether a message of another node may be older than that.</param>
internal readonly record struct Membership(
    TimeSpan Since, Func<string, TimeSpan, bool>? Excludes = null)
{
    /// <param name="node">The node that has sent a message; null for this one.</param>
    /// <param name="sentBy">A time by which it had been sent.</param>
    public bool Covers(string? node, TimeSpan sentBy) =>
        Since <= sentBy && (node is null || Excludes?.Invoke(node, sentBy) != true);
}
