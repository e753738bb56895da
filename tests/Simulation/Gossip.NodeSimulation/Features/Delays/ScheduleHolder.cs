using System.Globalization;
using System.Text;
using Gossip.Actors;

namespace Gossip.NodeSimulation;

/// <summary>Follows the messages that wait at one instance, as "gossip delayed list" shows them.
/// </summary>
internal sealed class ScheduleHolder(DelaysFeature delays, Instance instance)
{
    private static readonly Situation Relisted =
        new("delays: a node listed a removed schedule again");

    public Instance Instance => instance;

    public Machine Machine => instance.Machine;

    public string Did { get; } = $"{instance.Node.Did}";

    public NodeHistory History { get; } = new(delays.World, instance);

    /// <summary>The messages by their delay keys or ids.</summary>
    public Dictionary<string, DelayedMessage> Waiting { get; } = [];

    /// <summary>The last schedule of each message that the node has listed.</summary>
    public Dictionary<DelayedMessage, Listing> Listed { get; } = [];

    public override string ToString() => $"{instance}";

    public bool SharesDiskWith(ScheduleHolder other) => other.Instance.Store == instance.Store;

    /// <summary>A node also becomes the author if it republishes a withdrawn schedule.</summary>
    public bool IsAuthorOf(DelayedMessage message) =>
        message.Attempts.Exists(call => call.Holder.Did == Did)
        || Listed.GetValueOrDefault(message)?.Author == Did;

    public async Task WatchAsync()
    {
        var schedules = await OpenSchedulesAsync();
        Waiting.Clear();
        await foreach (var (name, current) in schedules.WatchAsync("", instance.Stopping))
        {
            Waiting.Remove(name, out var former);
            if (current is not null)
            {
                Add(current);
            }

            // A schedule that is only withdrawn leaves no higher version behind.
            if (former is not null
                && await schedules.GetVersionAsync(name) > Listed[former].Version)
            {
                former.Removals.Add((this, delays.World.Now));
                instance.Note($"no longer lists {former}");
            }
        }
    }

    /// <summary>Opening the topic first would hide a node that fails to join it.</summary>
    private async Task<ILatestValues<ReadOnlyMemory<byte>>> OpenSchedulesAsync()
    {
        var topic = DelaysFeature.Schedules;
        while (!instance.Node.LatestTopics.Any(status => status.Topic == topic))
        {
            await instance.DelayAsync(0.5.Seconds());
        }

        return await instance.Node.OpenLatestAsync(topic, null, instance.Stopping);
    }

    private void Add(LatestValue<ReadOnlyMemory<byte>> schedule)
    {
        var message = delays.Caller.Messages[Encoding.UTF8.GetString(schedule.Value.Span)];
        Waiting[schedule.Key] = message;
        var due = long.Parse(schedule.Headers["gossip-due"], CultureInfo.InvariantCulture);
        var dueAt = DateTimeOffset.FromUnixTimeMilliseconds(due) - EventLoop.Origin;
        Listed[message] = new(schedule.Version, schedule.Author, dueAt, delays.World.Now);
        if (message.Removals.Exists(
            removal => SharesDiskWith(removal.Holder) && message.Attempts is [_]))
        {
            message.RelistedBy.Add(this);
            delays.World.Ledger.Count(Relisted);
            instance.Note($"lists {message} again");
        }
    }

    public sealed record Listing(long Version, string Author, TimeSpan DueAt, TimeSpan At);
}
