using System.Collections.Immutable;

namespace Gossip.Actors.Storage;

/// <summary>Performs the effects that read from the store, or write beside the commits.</summary>
internal static class StoreEffects
{
    /// <summary>
    /// Commits for a caller that only sends a message afterwards. Its code may continue on the
    /// store's own thread, which saves waking another one, and so it must not block. A wrapper
    /// does not inherit this shortcut, because it must see every commit.
    /// </summary>
    public static Task CommitInlineAsync(IEntryStore store, TopicCommit commit, long generation) =>
        RoutedStore.PartOf(store, commit.Topic) is SqlStore sql
            ? sql.CommitAsync(commit, generation, continuesInline: true, CancellationToken.None)
            : store.CommitAsync(commit, generation, CancellationToken.None);

    /// <returns>The answer to the state machine that asked; null: it expects none.</returns>
    public static async Task<Signal?> PerformAsync(
        IEntryStore store, Effect effect, CancellationToken stop)
    {
        var features = StoreFeatures.Of(store);
        switch (effect)
        {
            case Effect.LookUpHeaders(var topic, var log, var slots, LookupReason.OfReopening page):
                var headers = await store
                    .ReadHeadersAsync(topic, log, slots, LogReopening.PageMax, stop)
                    .ConfigureAwait(false);
                return new Signal.HeadersLookedUp(topic, log, headers, page);
            case Effect.LookUpHeaders(var topic, var log, var slots, var reason):
                return new Signal.HeadersLookedUp(
                    topic, log, await ReadAsync(topic, log, slots).ConfigureAwait(false), reason);
            case Effect.LoadHeaders(var topic, var log, var slots):
                return new Signal.HeadersLoaded(
                    topic, log, await ReadAsync(topic, log, slots).ConfigureAwait(false));
            case Effect.LookUpErasures lookup:
                return await ErasureReader.LookUpAsync(store, lookup, stop).ConfigureAwait(false);
            case Effect.LoadErasures(var topic, var link, var request, var first):
                return new Signal.ErasuresLoaded(
                    topic, link, request,
                    await ErasureReader.ReadAsync(store, topic, first, stop).ConfigureAwait(false));
            case Effect.ReadErasurePage read:
                return new Signal.ErasurePageRead(
                    read.Link,
                    await ErasureReader.ReadPageAsync(store, read, stop).ConfigureAwait(false));
            case Effect.MeasureStorage asked when features.EntryAges is { } dating:
                return await dating.MeasureAsync(asked, stop).ConfigureAwait(false);
            case Effect.ReadDates(var topic, var queries) when features.EntryAges is { } dating:
                return new Signal.DatesRead(
                    topic, await dating.ReadDatesAsync(topic, queries, stop).ConfigureAwait(false));
            case Effect.FollowClock reading when features.EntryAges is { } dating:
                return new Signal.ClockFollowed(
                    await dating.FollowClockAsync(reading, stop).ConfigureAwait(false));
            case Effect.MeasureStorage(var topic):
                return new Signal.StorageMeasured(
                    topic, await store.SurveyAsync(topic, stop).ConfigureAwait(false));
            case Effect.LookUpPublishKey(var publish, var key):
                var part = RoutedStore.PartOf(store, publish.Topic);
                var found = StoreFeatures.Of(part).RecoveredKeys is { } recovering
                    ? recovering.FindKeyAsync(publish.Topic, key, publish.KeyHash, stop)
                    : store.FindKeyAsync(publish.Topic, key, stop);
                return new Signal.PublishKeyLookedUp(publish, await found.ConfigureAwait(false));
            case Effect.ExpirePublishKeys(var before):
                await store.ExpireKeysAsync(before, stop).ConfigureAwait(false);
                return null;
            case Effect.FollowClock(var now, var passedMax):
                return new Signal.ClockFollowed(
                    await store.FollowClockAsync(now, passedMax, stop).ConfigureAwait(false));
            case Effect.RestoreEntry(var copy):
                await store.RestoreAsync(copy, stop).ConfigureAwait(false);
                return null;
            case Effect.SaveDenylistEntry(var entry):
                await store.WriteExclusionAsync(entry, stop).ConfigureAwait(false);
                return null;
            case Effect.DeleteDenylistEntry(var did, var kind):
                await store.RemoveExclusionAsync(did, kind, stop).ConfigureAwait(false);
                return null;
            default:
                throw new InvariantException($"no handler performs {effect.GetType().Name}");
        }

        Task<ImmutableArray<SignedHeader>> ReadAsync(TopicId topic, LogId log, SeqRange slots) =>
            slots.Count == 1
                ? HeaderReader.ReadAsync(store, topic, new(log, slots.First), stop)
                : store.ReadHeadersAsync(
                    topic, log, slots, (int)Math.Min(slots.Count, int.MaxValue), stop);
    }
}
