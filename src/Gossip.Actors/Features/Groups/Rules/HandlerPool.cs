namespace Gossip.Actors.Features.Groups.Rules;

/// <summary>
/// Stands for the handlers that serve one worker, or all workers of a pattern. While they finish
/// messages, a worker that waits for its turn is not stuck. Only the state machine uses the count.
/// </summary>
internal sealed class HandlerPool
{
    public long MessagesFinished { get; set; }
}
