using System.Collections.Concurrent;
using System.Diagnostics.CodeAnalysis;
using System.Reflection;
using Gossip.Actors.Protocol;
using Gossip.Actors.Storage;
using Gossip.Actors.Storage.Shared;

namespace Gossip.Tests.Seats;

/// <summary>
/// Lets the store contract use a <see cref="SharedStore"/> to which nobody else writes. It adds to
/// the calls only what a node would: it loads each topic, names the logs that it trims or
/// revises, and offers no entry beyond the end of its log.
/// </summary>
[SuppressMessage("Performance", "CA1852", Justification = "DispatchProxy derives a class from it.")]
internal class SoleWriter : DispatchProxy
{
    private readonly ConcurrentDictionary<(TopicId, LogId), LogRecord> _logs = [];
    private readonly ConcurrentDictionary<TopicId, bool> _loaded = [];
    private SharedStore _store = null!;

    internal interface IStore : IEntryStore, IMessageIdStore, StoreFeatures.ISource;

    public static async Task<IEntryStore> OpenAsync(SharedStore store)
    {
        var proxy = Create<IStore, SoleWriter>();
        var writer = (SoleWriter)proxy;
        writer._store = store;
        await Task.WhenAll((await store.TopicsAsync(default)).Select(writer.LoadOnceAsync));
        return proxy;
    }

    protected override object? Invoke(MethodInfo? targetMethod, object?[]? args) =>
        (targetMethod!.Name, args) switch
        {
            (nameof(IStore.CommitAsync), [TopicCommit commit, long generation, _]) =>
                CommitAsync(commit, generation),
            (nameof(IStore.JoinAsync), [TopicRef topic, null, _]) => JoinAsync(topic),
            _ => targetMethod.Invoke(_store, BindingFlags.DoNotWrapExceptions, null, args, null),
        };

    private async Task JoinAsync(TopicRef topic)
    {
        await _store.JoinAsync(topic, null, default);
        await LoadOnceAsync(topic);
    }

    private async Task LoadOnceAsync(TopicRef topic)
    {
        if (_loaded.TryAdd(topic.Id, true))
        {
            foreach (var log in (await _store.LoadAsync(topic, 0, default)).Logs)
            {
                _logs[(topic.Id, log.Log)] = log;
            }
        }
    }

    private async Task CommitAsync(TopicCommit commit, long generation)
    {
        var unchanged = commit.Entries.Select(entry => entry.Dot.Log)
            .Concat(commit.Placements.Select(placed => placed.Dot.Log))
            .Except(commit.Logs.Select(log => log.Log));
        commit = commit with
        {
            Logs = [.. commit.Logs, .. unchanged.Select(Find)],
            Revised = [.. commit.Logs.Where(IsRevised).Select(log => log.Log)],
            Floors =
            [
                .. commit.Logs.Where(log => log.FloorMax > Find(log.Log).FloorMax)
                    .Select(log => new Dot(log.Log, log.FloorMax)),
            ],
        };
        foreach (var log in commit.Logs)
        {
            _logs[(commit.Topic, log.Log)] = log;
        }

        commit = commit with
        {
            Entries = commit.Entries.RemoveAll(entry => IsBeyondEnd(entry.Dot)),
            Placements = commit.Placements.RemoveAll(placed => IsBeyondEnd(placed.Dot)),
        };
        Assert.False((await _store.ExchangeAsync(commit, generation)).MustReload);

        LogRecord Find(LogId log) =>
            _logs.GetValueOrDefault((commit.Topic, log)) ?? new() { Log = log };

        bool IsBeyondEnd(Dot dot) => dot.Seq >= Find(dot.Log).ClosedAt;

        bool IsRevised(LogRecord log) => Find(log.Log) is var before
            && ((log.Closure, log.PolicyEnd) != (before.Closure, before.PolicyEnd)
                || log.Skipped != before.Skipped
                || log.Lost != before.Lost.Within(log.Floor, Dot.SeqMax)
                || log.Floor != log.FloorMax || before.Floor != before.FloorMax);
    }
}
