using Gossip.Actors.Features.Groups.Formats;

namespace Gossip.Actors.Features.Groups.Rules;

/// <summary>
/// Asks other nodes for complete statuses. Only the author can sign one, so a request travels back
/// along the path by which the partial status came.
/// </summary>
internal sealed class StatusRequests(GroupId group)
{
    /// <summary>So a lost request or answer is repeated before the author seems dead.</summary>
    private const int RequestsPerLifetime = 4;

    /// <summary>When each request may be repeated.</summary>
    private readonly Dictionary<(Did Author, Link Link, StatusRequest Kind), TimeSpan> _sent = [];

    /// <summary>The workers whose statuses could not be used, and when those expire.</summary>
    private readonly Dictionary<Did, TimeSpan> _awaited = [];

    /// <summary>Whether a worker is known to exist, but its claims are not.</summary>
    public bool IsWorkerAwaited => _awaited.Count > 0;

    public void Await(GroupStatus status, TimeSpan expiry)
    {
        if (status.Role != WorkerRole.None && _awaited.Count < WireLimits.GroupNodesMax)
        {
            _awaited[status.Node] = expiry;
        }
    }

    public void NoteArrival(Did author) => _awaited.Remove(author);

    public void Send(
        GroupStatus status, StatusRequest kind, Link link, TimeSpan now, Outbox outbox)
    {
        Expire(now);
        var repeatAt = now + (status.Lifetime / RequestsPerLifetime);
        if (_sent.Count < 2 * WireLimits.GroupNodesMax
            && _sent.TryAdd((status.Node, link, kind), repeatAt))
        {
            outbox.Send(link, GroupStatusFormat.RequestFor(group, status.Node, kind));
        }
    }

    public void Expire(TimeSpan now)
    {
        RemoveDue(_sent, now);
        RemoveDue(_awaited, now);
    }

    private static void RemoveDue<T>(Dictionary<T, TimeSpan> times, TimeSpan now)
        where T : notnull
    {
        foreach (var (key, time) in times)
        {
            if (time <= now)
            {
                times.Remove(key);
            }
        }
    }
}
