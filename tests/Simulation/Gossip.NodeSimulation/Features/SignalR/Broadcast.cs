using Microsoft.AspNetCore.SignalR;

namespace Gossip.NodeSimulation.SignalR;

/// <summary>A message for connections, users, groups, or else all clients.</summary>
internal sealed record Broadcast(int Number, Instance Sender, TimeSpan SentAt)
{
    public IReadOnlyList<Connection> Connections { get; init; } = [];

    public IReadOnlyList<string> Users { get; init; } = [];

    public IReadOnlyList<string> Groups { get; init; } = [];

    /// <summary>The connections that are left out of all clients, or of one group.</summary>
    public IReadOnlyList<Connection> Excepted { get; init; } = [];

    public bool IsAcknowledged { get; set; }

    public IClientProxy SelectAudience(IHubClients clients) => this switch
    {
        { Connections: [var connection] } => clients.Client(connection.Id),
        { Connections: [_, ..] } => clients.Clients(IdsOf(Connections)),
        { Users: [var user] } => clients.User(user),
        { Users: [_, ..] } => clients.Users(Users),
        { Groups: [var group], Excepted: [] } => clients.Group(group),
        { Groups: [var group] } => clients.GroupExcept(group, IdsOf(Excepted)),
        { Groups: [_, ..] } => clients.Groups(Groups),
        { Excepted: [_, ..] } => clients.AllExcept(IdsOf(Excepted)),
        _ => clients.All,
    };

    /// <summary>Whether it is for other connections or other users.</summary>
    public bool Excludes(Connection other) => Excepted.Contains(other)
        || (Connections.Count > 0 && !Connections.Contains(other))
        || (Users.Count > 0 && !Users.Contains(other.User));

    public bool Follows(Broadcast other) => Sender == other.Sender && Number > other.Number;

    public override string ToString() => $"broadcast {Number} of {Sender}";

    private static string[] IdsOf(IEnumerable<Connection> connections) =>
        [.. connections.Select(connection => connection.Id)];
}
