namespace Gossip.Mqtt.Sessions;

/// <summary>The messages that are queued for a client, or that it has not acknowledged.</summary>
/// <param name="Messages">Those in memory.</param>
/// <param name="MayHaveMore">Whether a part of the topic has yet to be searched for more.</param>
internal readonly record struct WaitingCount(int Messages, bool MayHaveMore);
