namespace Gossip.Host.Tests.Lifecycle;

/// <summary>What runs the node.</summary>
public enum HostKind
{
    /// <summary>A program that calls <c>GossipNode.StartAsync</c> itself.</summary>
    Node,
    AddGossip,
    AkkaHosting,
    Command,
}

/// <summary>How an instance ends.</summary>
public enum Ending
{
    Stop,

    /// <summary>It is disposed of without being stopped.</summary>
    Disposal,

    /// <summary>The application terminates its actor system.</summary>
    SystemEnd,
    FailedStart,
}

/// <summary>Whether the node is registered before or after all other services.</summary>
public enum Registration
{
    NodeFirst,
    NodeLast,
}

internal enum StoreKind
{
    Disk,
    Seat,
}

internal enum Feature
{
    Publishing,
    Groups,
    Responders,
    Outbox,
    Mqtt,
    SignalR,
    FusionCache,
}

/// <summary>One cell of the <see cref="Matrix"/>.</summary>
internal sealed record Cell(HostKind Host, Ending Ending, Registration Order, StoreKind Store);
