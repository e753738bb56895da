namespace Gossip.Host.Contracts;

/// <summary>Output of a node with --json once it is ready.</summary>
internal sealed record ReadyShape(
    string Event, string Did, string? Listen, string Api, string? Data, string Store,
    string Network, string[] Topics, string[] Actors, string[] Mqtt);
