using Gossip.Actors.Features.Entities.History;

namespace Gossip.Actors.Features.Entities.Checkpoints;

/// <summary>
/// One period of <c>retention.entity-settle</c>. Events go into a checkpoint when they were here
/// for a whole period, and may be removed when that checkpoint was: by then concurrent events have
/// arrived, and a fork of the owner's log would have shown.
/// </summary>
/// <param name="Began">In Unix milliseconds.</param>
/// <param name="Position">Of the topic, when it began.</param>
/// <param name="Held">What was read when it began.</param>
/// <param name="Checkpointed">What the checkpoint contained when it began.</param>
/// <param name="Released">What retention may remove.</param>
internal sealed record SettlingPeriod(
    long Began, long Position, Frontier Held, Frontier Checkpointed, Frontier Released)
{
    public static readonly SettlingPeriod None =
        new(0, 0, Frontier.Empty, Frontier.Empty, Frontier.Empty);
}
