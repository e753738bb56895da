namespace Gossip.Actors.Protocol.Sessions;

/// <summary>What a session must know about the encoded status of a consumer group.</summary>
internal sealed record StatusLabel(string Group, Did Author, TimeSpan Lifetime, bool IsPartial);
