using System.Diagnostics;
using Akka.Actor;
using Akka.Persistence;
using Gossip.Actors;
using Gossip.Actors.Entities;
using Gossip.Actors.Features.TopicActors;
using Gossip.Actors.Protocol;
using Microsoft.Extensions.Logging.Abstractions;

namespace Gossip.Benchmarks.Cases;

/// <summary>
/// How many commands a second do replicated entities take, and how many as many actors of
/// Akka.Persistence with a file of their own on the same disk?
/// </summary>
internal sealed class Entities : ICase
{
    private const int Count = 1000;
    private const int Concurrency = 256;
    private static readonly TopicName Topic = new("entities");

    public async Task RunAsync(Settings settings, Report report)
    {
        var folder = Directory.CreateDirectory(
            Path.Combine(settings.Directory, $"gossip-entities-{Environment.ProcessId}"));
        var nodes = new List<GossipNode>();
        try
        {
            for (var i = 0; i < settings.Nodes; i++)
            {
                nodes.Add(await StartAsync(Path.Combine(folder.FullName, $"{i}"), nodes));
            }

            var keys = new List<IReplicatedEntities<KeyValue>>();
            foreach (var node in nodes)
            {
                keys.Add(await node.AttachEntitiesAsync(Topic, new KeyValue(), default));
            }

            var persistent = Enumerable.Range(0, Count).Select(i => nodes[0].System.ActorOf(
                Props.Create(() => new Persistent($"{i}")))).ToArray();
            foreach (var count in Enumerable.Repeat(Count, settings.Repetitions).Append(1))
            {
                await MeasureAsync(settings, report, "entities", count, (id, value) => keys[0]
                    .AskAsync<MultiValueRegister<string>>(
                        $"{id}", new KeyValueCommand.Put(value), default));
                await MeasureAsync(settings, report, "akka-persistence", count, (id, value) =>
                    persistent[id].Ask<string>(value, TimeSpan.FromMinutes(1)));
            }

            report.Add(new()
            {
                ["case"] = "entities",
                ["of"] = "read",
                ["try_read_ns"] = Math.Round(TryReadNanoseconds(keys[0]), 1),
            });
            await ContendedEntity.MeasureAsync(nodes, settings, report);
            await SleepingEntities.MeasureAsync(
                () => StartAsync(Path.Combine(folder.FullName, "sleeping"), []), settings, report);
        }
        finally
        {
            foreach (var node in nodes)
            {
                await node.DisposeAsync();
            }

            folder.Delete(recursive: true);
        }
    }

    private static Task<GossipNode> StartAsync(string directory, List<GossipNode> others) =>
        GossipNode.StartAsync(
            new GossipOptions
            {
                DataDirectory = directory,
                Listen = "127.0.0.1:0",
                Bootstrap = [.. others.Select(node => node.Address!)],
                Cluster = false,
            },
            NullLoggerFactory.Instance, TimeProvider.System, default);

    /// <summary>Callers that each wait for an answer before they ask again.</summary>
    private static async Task MeasureAsync(
        Settings settings, Report report, string what, int count, Func<int, string, Task> ask)
    {
        var (next, value) = (0, new string('x', settings.Size));
        await RunAsync(settings.WarmUp ?? 3);
        var (seconds, sorted) = await RunAsync(settings.Seconds);
        report.Add(new()
        {
            ["case"] = "entities",
            ["of"] = what,
            ["nodes"] = what == "entities" ? settings.Nodes : 1,
            ["entities"] = count,
            ["commands_per_second"] = Math.Round(sorted.Length / seconds),
            ["p50_ms"] = Math.Round(sorted[sorted.Length / 2], 2),
            ["p99_ms"] = Math.Round(sorted[(int)(sorted.Length * 0.99)], 2),
        });

        async Task<(double Seconds, double[] Sorted)> RunAsync(double length)
        {
            var begun = Stopwatch.GetTimestamp();
            var callers = Math.Min(count, Concurrency);
            var took = await Task.WhenAll(Enumerable.Range(0, callers).Select(async _ =>
            {
                var mine = new List<double>();
                while (Stopwatch.GetElapsedTime(begun).TotalSeconds < length)
                {
                    var asked = Stopwatch.GetTimestamp();
                    await ask(Interlocked.Increment(ref next) % count, value);
                    mine.Add(Stopwatch.GetElapsedTime(asked).TotalMilliseconds);
                }

                return mine;
            }));
            return (
                Stopwatch.GetElapsedTime(begun).TotalSeconds, [.. took.SelectMany(t => t).Order()]);
        }
    }

    private static double TryReadNanoseconds(IReplicatedEntities<KeyValue> keys)
    {
        const int reads = 10_000_000;
        var begun = Stopwatch.GetTimestamp();
        for (var i = 0; i < reads; i++)
        {
            keys.TryRead<MultiValueRegister<string>>("17", out _);
        }

        return Stopwatch.GetElapsedTime(begun).TotalNanoseconds / reads;
    }

    private sealed class Persistent : ReceivePersistentActor
    {
        private string _value = "";

        public Persistent(string id)
        {
            PersistenceId = id;
            (JournalPluginId, SnapshotPluginId) = (
                ActorPersistence.Journal, ActorPersistence.Snapshots);
            Recover<string>(value => _value = value);
            Command<string>(value => Persist(value, stored =>
            {
                _value = stored;
                Sender.Tell(_value);
            }));
        }

        public override string PersistenceId { get; }
    }
}
