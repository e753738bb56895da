using System.Collections.Concurrent;
using System.Runtime.CompilerServices;
using Gossip.AspNetCore.SignalR.Messages;

namespace Gossip.AspNetCore.SignalR.Clients;

/// <summary>The connections, groups and users of one hub on this instance. Thread-safe.</summary>
internal sealed class LocalHub
{
    /// <summary>
    /// A sender writes to an audience of this size itself. If it did so for hundreds, it would be
    /// too slow for two messages ever to share a write to a socket.
    /// </summary>
    private const int UnbatchedRecipientsMax = 16;

    private readonly Lock _gate = new();
    private readonly ConcurrentDictionary<string, LocalClient> _clients = new();
    private readonly ClientSets _groups = new();
    private readonly ClientSets _users = new();
    private readonly BatchWriter _batches = new();

    public IEnumerable<LocalClient> Clients => _clients.Select(pair => pair.Value);

    public bool IsEmpty => _clients.IsEmpty && _groups.Count == 0 && _users.Count == 0;

    public bool HasHadClients { get; private set; }

    public LocalClient? Find(string connectionId) => _clients.GetValueOrDefault(connectionId);

    public void Add(LocalClient client)
    {
        using var scope = _gate.EnterScope();
        HasHadClients = true;
        _clients[client.Id] = client;
        if (!string.IsNullOrEmpty(client.UserId))
        {
            _users.Add(client.UserId, client, new(client.ConnectedAt));
        }
    }

    public void Remove(string connectionId)
    {
        using var scope = _gate.EnterScope();
        if (_clients.TryRemove(connectionId, out var client))
        {
            _users.Remove(client.UserId ?? "", client);
            foreach (var group in client.Groups)
            {
                _groups.Remove(group, client);
            }
        }
    }

    public void AddToGroup(LocalClient client, string group, Membership since)
    {
        using var scope = _gate.EnterScope();

        // Nothing would remove a client that has disconnected since the caller found it.
        if (Find(client.Id) == client && client.Groups.Add(group))
        {
            _groups.Add(group, client, since);
        }
    }

    public void RemoveFromGroup(LocalClient client, string group)
    {
        using var scope = _gate.EnterScope();
        client.Groups.Remove(group);
        _groups.Remove(group, client);
    }

    /// <summary>Sends to those clients that were part of the audience by a time.</summary>
    /// <returns>
    /// The bytes for which the sender should pause, which are zero if any recipient keeps up, and
    /// a task that completes when a message of this instance is in no batch any more.
    /// </returns>
    [MethodImpl(MethodImplOptions.AggressiveOptimization)]
    public (int PauseBytes, Task PassedOn) Send(
        Audience audience, HubPayload message, string? node, TimeSpan sentBy)
    {
        var excluded = audience.Excluded is [] ? null : audience.Excluded.ToHashSet();
        LocalClient? behind = null;
        var isAnyKeepingUp = false;
        var members = MembersOf(audience);
        var batches = members.Skip(UnbatchedRecipientsMax).Any() ? _batches : null;
        foreach (var (client, membership) in members)
        {
            if (membership.Covers(node, sentBy) && excluded?.Contains(client.Id) != true)
            {
                var pace = client.Send(message, batches);
                isAnyKeepingUp |= pace == ClientPace.KeepingUp;
                behind ??= pace == ClientPace.Behind ? client : null;
            }
        }

        return (
            isAnyKeepingUp || behind is null ? 0 : behind.CountTowardPause(message),
            node is null && batches is not null ? batches.FlushAsync() : Task.CompletedTask);
    }

    public bool IsAnyKeepingUp(Audience audience) => MembersOf(audience)
        .Any(member => member.Key.IsKeepingUp && !audience.Excluded.Contains(member.Key.Id));

    private IEnumerable<KeyValuePair<LocalClient, Membership>> MembersOf(Audience audience) =>
        audience.Kind switch
        {
            AudienceKind.All => _clients.Select(
                pair => KeyValuePair.Create(pair.Value, new Membership(pair.Value.ConnectedAt))),
            AudienceKind.Connections => audience.Names.Select(Find).OfType<LocalClient>()
                .Select(client => KeyValuePair.Create(client, new Membership(TimeSpan.MinValue))),
            AudienceKind.Groups => audience.Names.SelectMany(_groups.MembersOf),
            AudienceKind.Users => audience.Names.SelectMany(_users.MembersOf),
            _ => [],
        };
}
