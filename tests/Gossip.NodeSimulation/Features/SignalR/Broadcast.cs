using Microsoft.AspNetCore.SignalR;

namespace Gossip.NodeSimulation.SignalR;

/// <summary>A message for one connection, a user, a group, or else all clients.</summary>
internal sealed record Broadcast(int Number, Instance Sender, TimeSpan SentAt)
{
    public Connection? Connection { get; init; }

    public string? User { get; init; }

    public string? Group { get; init; }

    public bool IsAcknowledged { get; set; }

    public IClientProxy SelectAudience(IHubClients clients) => this switch
    {
        { Connection: { } connection } => clients.Client(connection.Id),
        { User: { } user } => clients.User(user),
        { Group: { } group } => clients.Group(group),
        _ => clients.All,
    };

    /// <summary>Whether it is for another connection or another user.</summary>
    public bool Excludes(Connection other) =>
        (Connection is not null && Connection != other) || (User is not null && User != other.User);

    public bool Follows(Broadcast other) => Sender == other.Sender && Number > other.Number;

    public override string ToString() => $"broadcast {Number} of {Sender}";
}
