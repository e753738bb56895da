using Gossip.Actors;

namespace Gossip.NodeSimulation;

/// <summary>Asks a node for the order of messages and of what their authors had seen.</summary>
internal static class CausalityCheck
{
    public static async Task RunAsync(TopicFeature topic, Instance instance, SentMessage probe)
    {
        // Expired, skipped and withdrawn entries are left out of later clocks.
        if (!topic.IsDurable || topic.World.Accidents.Include(FaultKinds.DiskLoss))
        {
            return;
        }

        var pairs =
            from effect in topic.Publisher.Messages.Values.Where(HasOneId)
            let causes = effect.Causes.Where(HasOneId)
            from cause in effect == probe ? causes.Distinct() : causes.TakeLast(1)
            select (Cause: cause, Effect: effect);
        foreach (var (cause, effect) in pairs.ToList())
        {
            var order = await instance.Node.CompareAsync(
                topic.Topic, IdOf(cause), IdOf(effect), instance.Stopping);

            // Only the message that the node has just published is certain to be there.
            var mustKnow = topic.KeepsAll && effect == probe;
            if (order != CausalOrder.Before && (mustKnow || order != CausalOrder.Unknown))
            {
                topic.Fail("causality", $"{instance} says {order} for {cause} and then {effect}.");
            }
        }
    }

    private static bool HasOneId(SentMessage message) =>
        message is { WasRetried: false, Acknowledged: not null };

    private static string IdOf(SentMessage message) => message.Acknowledged!.Receipt!.Id;
}
