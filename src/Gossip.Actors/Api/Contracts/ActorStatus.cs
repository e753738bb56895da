namespace Gossip.Actors.Api.Contracts;

/// <summary>One of a node's Akka actors.</summary>
/// <param name="Path">In the actor system: /user/gossip/topics/news, for one.</param>
/// <param name="Waiting">Messages in its mailbox.</param>
/// <param name="Fault">Why the actor is not running; null when it is.</param>
internal sealed record ActorStatus(string Path, int Waiting, string? Fault);
