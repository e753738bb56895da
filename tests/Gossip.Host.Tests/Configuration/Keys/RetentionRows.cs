using Gossip.Actors;
using Gossip.Actors.Keys;
using Gossip.Actors.Protocol;
using Gossip.Actors.Protocol.AntiEntropy;
using Gossip.Actors.Protocol.Deletion;
using Gossip.Actors.Protocol.Memory;

namespace Gossip.Host.Tests.Configuration.Keys;

/// <summary>Keys of retention: seen in which floors are raised, and when.</summary>
internal static class RetentionRows
{
    private const long Now = 1_000_000;
    private static readonly TopicRef News = TopicRef.Public(new("news"));
    private static readonly Did Archive = P256Signer.Generate().Self;

    public static readonly KeyRow[] All =
    [
        new("retention.keep", "100 s", "from #1024 on", s => Sweep(s.Options)),
        new("retention.keep-keys", "100 s", "keys of 100 s expire", s =>
            Effects(s.Options).OfType<Effect.ExpirePublishKeys>()
                .Select(e => $"keys of {(Now + 60_000 - e.Before) / 1000} s expire")
                .SingleOrDefault("all are kept")),
        new("retention.message-id-window", "100 s", "a new message", s =>
            s.Options.Retention.AreInOneIdWindow(Now, Now + 100_000) ? "a retry" : "a new message"),
        new("retention.topic-bytes-max", "25 B", "from #1024 on", s => Sweep(s.Options)),
        new("retention.bytes-max", "15 B", "from #1024 on", s => Sweep(s.Options)),
        new("retention.topics", "[{ topic = \"n*\", keep = 100 s }]", "from #1024 on",
            s => Sweep(s.Options)),
        new("retention.delete-expired", "on", "searched", s =>
            Effects(s.Options).OfType<Effect.MeasureStorage>().Any(asked => asked.FindsExpired)
                ? "searched"
                : "not searched"),
        new("retention.grace", "2000 s", "all is kept", s => Sweep(s.Options with
        {
            Retention = s.Options.Retention with { TopicBytesMax = 1 },
        })),
        new("retention.clock-grace", "3 d", "3 days", s =>
            $"{Start(s.Options).OfType<Effect.FollowClock>().Single().PassedMax.TotalDays} days"),
        new("retention.protected", "[news]", "all is kept", s => Sweep(s.Options with
        {
            Retention = s.Options.Retention with { BytesMax = 1 },
        })),
        new("retention.archives", $"[\"{Archive}\"]", "from #7 on", s => AskArchive(s.Options)),
        new("retention.delete-idle-logs", "on", "2 of 10 logs go", s => ShrinkIdle(s.Options)),
        new("retention.memory-keep", "7 s", "7 s", s => $"{InMemory(s.Options).Keep.Seconds} s"),
        new("retention.memory-topic-bytes-max", "100000 B", "100000", s =>
            $"{InMemory(s.Options).BytesMax}"),
        new("retention.memory-bytes-max", "80000 B", "shrinks to 70000", s => Reclaim(s.Options)),
        new("retention.sweep-interval", "3 s", "3000", s =>
            $"{Start(s.Options).OfType<Effect.After>().Single().Delay.TotalMilliseconds}"),
    ];

    private static MemoryLimits InMemory(GossipOptions options) =>
        MemoryLimits.Of(ChosenLimits.None, null, options.Retention);

    private static string Reclaim(GossipOptions options)
    {
        var outbox = new Outbox();
        var used = new Signal.MemoryUsed(new TopicName("memory:news"), 100_000);
        new Retention(options).Handle(used, default, outbox);
        return outbox.Drain().OfType<Effect.Tell>().Select(t => t.Signal)
            .OfType<Signal.MemoryReclaimed>()
            .Select(reclaimed => $"shrinks to {reclaimed.Bytes}").SingleOrDefault("all is kept");
    }

    /// <summary>A member has deleted the first six entries of a log.</summary>
    private static string AskArchive(GossipOptions options)
    {
        using var member = P256Signer.Generate();
        var log = new LogId(member.Self, 1, InvitationId.None);
        var peers = new ArchivePeers(new(new() { Topic = News.Id, Name = News.Name }), options);
        peers.Add(new(new(1), Archive, News.Id, true) { IsMember = true });
        peers.Add(new(new(2), member.Self, News.Id, true) { IsMember = true });
        peers.NoteFloors(new(2), [new(log, new(7, 9, IntervalSet.Empty), 0, null, 0)]);
        return $"from #{peers.FirstWantedFrom(new(1), log)} on";
    }

    /// <summary>Ten idle logs of one entry each, far above their quota.</summary>
    private static string ShrinkIdle(GossipOptions options)
    {
        using var author = P256Signer.Generate();
        var topic = new TopicRetention(options.Retention with { TopicBytesMax = 1 }, News, default);
        Segment[] segments =
        [
            .. from number in Enumerable.Range(1, 10)
               let log = new LogId(author.Self, (ulong)number, InvitationId.None)
               select new Segment(log, 0, 1, 10, number) { IdleFloor = 2 },
        ];
        topic.Fill(new(News.Id, [.. segments]), new(new(TimeSpan.Zero, Now), 0, false));
        topic.Fill(new(News.Id, [.. segments]), new(new(TimeSpan.FromDays(1), Now), 0, false));
        return $"{QuotaSelection.Select(topic, topic.Limits.Single())} of 10 logs go";
    }

    private static Effect[] Start(GossipOptions options)
    {
        var outbox = new Outbox();
        new Retention(options).Handle(new Signal.Started(), default, outbox);
        return outbox.Drain();
    }

    private static string Sweep(GossipOptions options) => Effects(options)
        .OfType<Effect.Tell>().Select(t => t.Signal).OfType<Signal.Trim>()
        .Select(t => $"from #{t.Floors.Single().Seq} on").SingleOrDefault("all is kept");

    /// <summary>
    /// Three segments of ten bytes: the first is old. A second look confirms the clock.
    /// </summary>
    private static Effect[] Effects(GossipOptions options)
    {
        var retention = new Retention(options);
        var log = new LogId(P256Signer.Generate().Self, 1, InvitationId.None);
        var outbox = new Outbox();
        var passed = TimeSpan.Zero;
        var chosen = ChosenLimits.Of(News.Name, options.Retention.Topics, null, _ => false);
        Tell(new Signal.TopicCarried(News.Id, News.Name)
        {
            Limits = AppliedLimits.Of(options.Retention, News.Name, chosen),
            Author = Archive,
        });
        Look();
        Tell(new Signal.ClockFollowed(TimeSpan.Zero));
        passed = TimeSpan.FromMinutes(1);
        outbox.Drain();
        Look();
        return outbox.Drain();

        void Look()
        {
            Tell(new Signal.SweepDue());
            Tell(new Signal.StorageMeasured(
                News.Id,
                [
                    new(log, 0, 9, 10, 1) { CanGo = true },
                    new(log, 1, 9, 10, Now) { CanGo = true },
                    new(log, 2, 9, 10, Now),
                ]));
        }

        void Tell(Signal signal) => retention.Handle(
            signal,
            new(passed, Now + (long)passed.TotalMilliseconds),
            outbox);
    }
}
