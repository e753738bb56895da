using System.Collections.Immutable;

namespace Gossip.Actors.Storage.Routing;

/// <summary>
/// Sends the calls of a durable store's features that concern a memory topic to that topic's store.
/// </summary>
internal static class RoutedFeatures
{
    public static StoreFeatures Of(RoutedStore store, StoreFeatures durable) => durable with
    {
        MessageIds = durable.MessageIds is { } ids ? new MessageIds(store, ids) : null,
        Groups = durable.Groups is { } groups ? new Groups(store, groups) : null,
        TopicRemoval = durable.TopicRemoval is { } removal ? new Removal(store, removal) : null,
    };

    private sealed class MessageIds(RoutedStore store, IMessageIdStore durable) : IMessageIdStore
    {
        public Task<IdentifiedMessage[][]> FindIdsAsync(
            TopicId topic, UInt128[] hashes, Func<IdentifiedMessage, bool> counts,
            CancellationToken stop) =>
            (store.FindInMemory(topic) ?? durable).FindIdsAsync(topic, hashes, counts, stop);

        public Task<ILookup<MessageSlot, IdentifiedMessage>> FindCopiesAsync(
            TopicId topic, LogId log, SeqRange slots, Func<long, IdentifiedMessage, bool> counts,
            CancellationToken stop) =>
            (store.FindInMemory(topic) ?? durable).FindCopiesAsync(topic, log, slots, counts, stop);

        public Task ExpireIdsAsync(long before, CancellationToken stop) =>
            durable.ExpireIdsAsync(before, stop);

        public Task<KeyValuePair<Did, long>[]> ReadMembersAsync(CancellationToken stop) =>
            durable.ReadMembersAsync(stop);

        public Task WriteMembersAsync(KeyValuePair<Did, long>[] members, CancellationToken stop) =>
            durable.WriteMembersAsync(members, stop);

        public Task DeleteMembersAsync(Did[] members, CancellationToken stop) =>
            durable.DeleteMembersAsync(members, stop);

        public Task<HashSet<Did>> ReadIdAuthorsAsync(CancellationToken stop) =>
            durable.ReadIdAuthorsAsync(stop);
    }

    /// <summary>States are read only at the start, when no memory topic has any.</summary>
    private sealed class Groups(RoutedStore store, IGroupStore durable) : IGroupStore
    {
        public Task<ImmutableArray<(GroupId Group, byte[] State)>> ReadGroupsAsync(
            CancellationToken stop) => durable.ReadGroupsAsync(stop);

        public Task WriteGroupAsync(GroupId group, byte[] state, CancellationToken stop) =>
            (store.FindInMemory(group.Topic) ?? durable).WriteGroupAsync(group, state, stop);

        public Task RemoveGroupAsync(GroupId group, CancellationToken stop) =>
            (store.FindInMemory(group.Topic) ?? durable).RemoveGroupAsync(group, stop);

        public Task RemoveDecisionAsync(
            GroupId group, Predicate<byte[]> isOutdated, CancellationToken stop) =>
            (store.FindInMemory(group.Topic) ?? durable)
                .RemoveDecisionAsync(group, isOutdated, stop);
    }

    private sealed class Removal(RoutedStore store, ITopicRemovalStore durable) : ITopicRemovalStore
    {
        public async Task LeaveAsync(TopicRef topic, CancellationToken stop)
        {
            await store.PrepareLeaveAsync(topic, stop).ConfigureAwait(false);
            await durable.LeaveAsync(topic, stop).ConfigureAwait(false);
            store.Remove(topic.Id);
        }

        public async Task RenameAsync(IReadOnlyList<TopicRef> topics, CancellationToken stop)
        {
            await durable.RenameAsync(topics, stop).ConfigureAwait(false);
            foreach (var topic in topics)
            {
                if (store.FindInMemory(topic.Id) is ITopicRemovalStore memory)
                {
                    await memory.RenameAsync([topic], stop).ConfigureAwait(false);
                }
            }
        }

        public Task<ImmutableArray<TopicRef>> LeftAsync(CancellationToken stop) =>
            durable.LeftAsync(stop);

        public Task DeleteLeftAsync(CancellationToken stop) => durable.DeleteLeftAsync(stop);
    }
}
