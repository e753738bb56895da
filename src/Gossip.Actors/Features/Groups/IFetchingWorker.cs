using System.Collections.Immutable;
using Gossip.Actors.Features.Groups.Rules;

namespace Gossip.Actors.Features.Groups;

/// <summary>The worker of one topic or of a pattern, as an application uses it.</summary>
internal interface IFetchingWorker
{
    bool IsLeaving { get; }

    /// <summary>Returns messages of one topic, or none if the wait has passed.</summary>
    Task<FetchedBatch> FetchAsync(int messagesMax, TimeSpan wait);

    /// <summary>Returns the number of tokens that were still valid.</summary>
    Task<int> SettleAsync(ImmutableArray<Settlement> settlements);

    /// <summary>Leaves the group, after the running handlers have ended.</summary>
    /// <param name="graceMax">A limit on <see cref="ConsumerGroupOptions.LeaveTimeout"/>.</param>
    Task LeaveAsync(TimeSpan graceMax);
}

internal readonly record struct FetchedBatch(
    TopicName Topic, ImmutableArray<GroupDelivery> Deliveries);
