using Akka.Hosting;
using Gossip.Actors.Features.Delayed.Recurring;

namespace Gossip.Actors.Hosting;

/// <summary>Declares recurring messages in an application's host.</summary>
public static class RecurringMessageHosting
{
    /// <summary>
    /// Publishes a message at each time that a cron expression names, by default in UTC. See
    /// <see cref="GossipNode.DeclareRecurringMessageAsync{T}"/>.
    /// </summary>
    public static AkkaConfigurationBuilder WithRecurringMessage<T>(
        this AkkaConfigurationBuilder akka, string name, string cron, string topic,
        Func<DateTimeOffset, T> create, RecurringMessageOptions? options = null)
        where T : notnull => akka.AddToNode(
        new GossipBuilder().WithRecurringMessage(name, cron, topic, create, options));

    /// <summary>Declares a recurring message in a zone such as <c>Europe/Oslo</c>.</summary>
    public static AkkaConfigurationBuilder WithRecurringMessage<T>(
        this AkkaConfigurationBuilder akka, string name, string cron, string timeZone, string topic,
        Func<DateTimeOffset, T> create, RecurringMessageOptions? options = null)
        where T : notnull => akka.AddToNode(
        new GossipBuilder().WithRecurringMessage(name, cron, timeZone, topic, create, options));

    /// <summary>Declares a recurring message in a time zone.</summary>
    public static AkkaConfigurationBuilder WithRecurringMessage<T>(
        this AkkaConfigurationBuilder akka, string name, string cron, TimeZoneInfo timeZone,
        string topic, Func<DateTimeOffset, T> create, RecurringMessageOptions? options = null)
        where T : notnull => akka.AddToNode(
        new GossipBuilder().WithRecurringMessage(name, cron, timeZone, topic, create, options));

    internal static Task StartAsync(GossipNode node, Recurrence declared, CancellationToken stop) =>
        DeferredStart.RunAsync(
            node, declared.Topic, declared.Name,
            later => node.DelayedMessages.Recurring.DeclareAsync(declared, later), stop);
}
