using Gossip.AspNetCore.SignalR.Instances;

namespace Gossip.AspNetCore.SignalR.Clients;

/// <summary>Says from when on a client gets the messages for an audience.</summary>
internal readonly record struct Membership(TimeSpan Since, PendingJoin? Join = null)
{
    /// <param name="sender">The instance that has sent a message; null for this one.</param>
    /// <param name="sentBy">A time by which it had been sent.</param>
    public bool Covers(Sender? sender, TimeSpan sentBy) =>
        Since <= sentBy && (sender is null || Join?.Excludes(sender, sentBy) != true);
}
