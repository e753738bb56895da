using System.Collections.Concurrent;
using Gossip.Actors;
using Gossip.Actors.Api.Options.Keys;
using Gossip.Actors.Keys;
using Gossip.Actors.Network.Remoting;
using Gossip.Actors.Protocol;
using Gossip.Actors.Protocol.Logs.Entries;
using Gossip.Actors.Protocol.Sessions;
using Gossip.Actors.Protocol.Wire;
using Gossip.Host.Configuration;

namespace Gossip.Host.Tests.Configuration.Keys;

/// <summary>Machines by themselves, with a clock that stands where it is put.</summary>
internal static class Bench
{
    public static readonly TopicName Name = new("news");
    public static readonly TopicId Topic = TopicId.OfPublic(Name);
    public static readonly Link Link = new(1);
    public static readonly P256Signer Own = P256Signer.Generate();
    public static readonly P256Signer Theirs = P256Signer.Generate();
    public static readonly LocalNode Self = new(Own.Self, 1, "test", "");

    /// <summary>A log of somebody, of which its first entry is held.</summary>
    public static readonly LogDigest Digest = new(
        new(Theirs.Self, 1, InvitationId.None), new(1, 1, IntervalSet.Empty), 7, null, 7);

    /// <summary>Of a node that is connected with nobody.</summary>
    public static PeerConnections Connections(Gossip.Host.Configuration.Settings settings) => new(
        null!, null, new(Own.Self, "", 1), new([], null, isOpen: false), settings.Options,
        new(TimeProvider.System));

    /// <summary>What a machine asks for, signal after signal, at one moment.</summary>
    public static Effect[] Ask(
        this IStateMachine stateMachine, TimeSpan at, params Signal[] signals)
    {
        var outbox = new Outbox();
        var effects = new List<Effect>();
        foreach (var signal in signals)
        {
            stateMachine.Handle(signal, new(at, 1), outbox);
            effects.AddRange(outbox.Drain());
        }

        return [.. effects];
    }

    /// <summary>How long the last timer for such a signal runs, or that there is none.</summary>
    public static string Timer<T>(this IEnumerable<Effect> effects)
        where T : Signal =>
        effects.OfType<Effect.After>().LastOrDefault(after => after.Signal is T) is { } last
            ? Units.Show(last.Delay)
            : "none";

    /// <summary>The messages that go out on links, decoded.</summary>
    public static IEnumerable<GossipMessage> Messages(this IEnumerable<Effect> effects) =>
        effects.OfType<Effect.Transmit>()
            .Select(sent => MessageCodec.Decode(sent.Frame.Join(), null, new GossipLimitOptions()))
            .OfType<DecodeResult.Read>()
            .Select(read => read.Message);

    public static Signal.Frame Frame(GossipMessage message, TopicTokens? names = null) =>
        new(Link, MessageCodec.Encode(message, names));

    public static GossipMessage.Hello Hello() => new(
        ProtocolLimits.ProtocolVersion, "test", Theirs.Self, 2, new Nonce(2), "", 1024 * 1024);

    /// <summary>Always the middle: jitter that does not jitter.</summary>
    public sealed class Middle : Random
    {
        public override double NextDouble() => 0.5;
    }

    /// <summary>The first round comes after a random time: it could be any that is looked for.
    /// </summary>
    public static Settings WithoutRounds(Settings s) => s with
    {
        Options = s.Options with
        {
            Times = s.Options.Times with { RoundInterval = TimeSpan.FromHours(1) },
        },
    };

    /// <summary>Remembers how long every timer was to run.</summary>
    public sealed class RecordingTime : TimeProvider
    {
        private readonly ConcurrentDictionary<TimeSpan, bool> _timers = new();

        public bool Saw(TimeSpan timer) => _timers.ContainsKey(timer);

        public override ITimer CreateTimer(
            TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period)
        {
            _timers[dueTime] = true;
            return new Recorded(this, base.CreateTimer(callback, state, dueTime, period));
        }

        private sealed class Recorded(RecordingTime time, ITimer timer) : ITimer
        {
            public bool Change(TimeSpan dueTime, TimeSpan period)
            {
                time._timers[dueTime] = true;
                return timer.Change(dueTime, period);
            }

            public void Dispose() => timer.Dispose();

            public ValueTask DisposeAsync() => timer.DisposeAsync();
        }
    }
}
