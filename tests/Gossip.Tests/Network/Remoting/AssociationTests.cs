using Akka.Remote.Transport;
using Gossip.Actors.Keys;
using Gossip.Actors.Network.Remoting;
using Gossip.Actors.Network.Transport;
using Gossip.Actors.Platform.Threading;
using Gossip.Actors.Protocol;
using Gossip.Actors.Transport;
using Gossip.Tests.Hostile;
using ActorRefs = Akka.Actor.ActorRefs;
using AkkaAddress = Akka.Actor.Address;

namespace Gossip.Tests.Remoting;

/// <summary>
/// Akka.Remote passes messages on through two actors; the end of their connection must not overtake
/// them.
/// </summary>
public sealed class AssociationTests
{
    [Fact]
    public async Task The_end_of_a_connection_comes_after_the_last_message_is_taken()
    {
        var (association, connection, listener) = await StartAsync();

        // On a thread without a context all that follows is done before this returns.
        await Task.Run(connection.End);
        Assert.Equal(["Associate", "Goodbye"], listener.Heard);

        Assert.NotNull(association.Bodies.Take(1));
        association.Bodies.CountTaken();
        await listener.Disassociated.WaitAsync(TimeSpan.FromSeconds(20));
    }

    [Fact]
    [Row("G19")]
    public async Task Akka_gets_a_heartbeat_while_a_frame_is_arriving()
    {
        var (_, connection, listener) = await StartAsync();

        connection.PartReceived!(1448);

        Assert.Equal(["Associate", "Goodbye", "Heartbeat"], listener.Heard);
    }

    [Fact]
    [Row("G19")]
    public async Task A_write_deadline_is_extended_only_as_often_as_the_sent_bytes_justify()
    {
        var (association, connection, _) = await StartAsync();
        var link = new PeerLink(new(1), connection.Peer, "peer", ActorRefs.Nobody, new());
        Assert.True(link.TryUse(association));
        link.Send(new("Announcement", new byte[10 * 1024]), default, default);

        var granted = Enumerable.Range(0, 100).Count(_ => link.ExtendWriteDeadline());

        Assert.Equal((10, 10), (granted, connection.Extensions));
    }

    [Fact]
    [Row("G19")]
    public async Task A_session_learns_that_a_frame_for_another_actor_is_complete()
    {
        var (association, connection, _) = await StartAsync();
        var (link, session) =
            (new PeerLink(new(1), connection.Peer, "peer", ActorRefs.Nobody, new()), new Session());
        link.Open(session);
        Assert.True(link.TryUse(association));

        connection.PartReceived!(1448);
        connection.Receive([0x12, 0x02, 0x08, 0x03]); // A heartbeat of Akka.Remote.

        await session.IsFrameComplete.WaitAsync(TimeSpan.FromSeconds(20));
    }

    [Fact]
    public async Task A_reader_that_is_behind_does_not_wait_for_the_actors_that_it_wakes()
    {
        // A thread that is interrupted for long leaves the actor to the pool anyway.
        for (var attempt = 0; attempt < 5; attempt++)
        {
            var actor = new BlockedActor();
            try
            {
                var (_, _, listener) = await StartAsync(actor).WaitAsync(TimeSpan.FromSeconds(30));

                Assert.Equal(["Associate", "Goodbye"], listener.Heard);
            }
            finally
            {
                actor.Unblock();
            }
        }
    }

    /// <summary>Returns when the association has read what the peer sends at first.</summary>
    private static async Task<(Association, Connection, Listener)> StartAsync(
        IThreadPoolWorkItem? woken = null)
    {
        using var keys = P256Signer.Generate();
        using var peerKeys = P256Signer.Generate();
        var (self, peer) = (new LocalGreeting(keys.Self, "", 1), RemoteAddress.Of(
            peerKeys.Self, "", 2));
        var connections = new PeerConnections(
            null!, null, self, new([], null, isOpen: false), new(), new(new StoppedClock()));
        var connection = new Connection(peerKeys.Self, peer, self.Address);
        var association = new Association(connections, 1, connection, peer, isMember: false)
        {
            Allowance = connections.Counts.Enter(peerKeys.Self, true, out _)!,
            IsAccepted = true,
        };
        var listener = new Listener(woken);
        association.Start();
        association.ReadHandlerSource.SetResult(listener);
        await connection.IsRead;
        return (association, connection, listener);
    }

    /// <summary>A peer that associates, says goodbye and ends when the test says so.</summary>
    private sealed class Connection(Did peer, AkkaAddress address, AkkaAddress self)
        : IConnection, IProgressConnection
    {
        private readonly TaskCompletionSource _isRead = new();
        private readonly TaskCompletionSource<ReadOnlyMemory<byte>?> _next = new();
        private readonly Queue<byte[]> _frames = new(
        [
            RemotePduWriter.Associate(address, 2),
            RemotePduWriter.Envelope(
                RawSession.PathAt(self, "accept"), RawSession.PathAt(address, "raw-1"), "Goodbye"),
            [1],
        ]);

        public Task IsRead => _isRead.Task;

        public Did Peer => peer;

        public string RemoteAddress => "peer";

        public Action<int>? PartReceived { get; set; }

        public int Extensions { get; private set; }

        public void ExtendWriteDeadline() => Extensions++;

        public void End() => _next.SetResult(null);

        /// <summary>Delivers one more frame, and then ends.</summary>
        public void Receive(byte[] frame) => _next.SetResult(new ReadOnlyMemory<byte>(frame));

        public ValueTask<ReadOnlyMemory<byte>?> ReceiveAsync(CancellationToken stop)
        {
            if (_frames.TryDequeue(out var frame))
            {
                return new(frame);
            }

            return _isRead.TrySetResult() ? new(_next.Task) : default;
        }

        public ValueTask SendAsync(
            IReadOnlyList<OutboundFrame> frames, CancellationToken stop) => default;

        public ValueTask DisposeAsync() => default;
    }

    private sealed class Session : Akka.Actor.MinimalActorRef
    {
        private readonly TaskCompletionSource _isFrameComplete = new();

        public Task IsFrameComplete => _isFrameComplete.Task;

        public override Akka.Actor.ActorPath Path => ActorRefs.Nobody.Path;

        public override Akka.Actor.IActorRefProvider Provider => throw new NotSupportedException();

        protected override void TellInternal(object message, Akka.Actor.IActorRef sender)
        {
            if (message is Signal.ForeignFrame)
            {
                _isFrameComplete.SetResult();
            }
        }
    }

    private sealed class BlockedActor : IThreadPoolWorkItem
    {
        private volatile bool _isBlocked = true;

        public void Execute() => SpinWait.SpinUntil(() => !_isBlocked);

        public void Unblock() => _isBlocked = false;
    }

    /// <summary>Records what it is told, and wakes an actor for each message.</summary>
    private sealed class Listener(IThreadPoolWorkItem? woken) : IHandleEventListener
    {
        private readonly TaskCompletionSource _disassociated = new();

        public List<string> Heard { get; } = [];

        public Task Disassociated => _disassociated.Task;

        public void Notify(IHandleEvent ev)
        {
            if (ev is InboundPayload payload)
            {
                var pdu = RemotePdu.Read(payload.Payload.Memory);
                Heard.Add(pdu.Kind == RemotePduKind.Envelope
                    ? System.Text.Encoding.UTF8.GetString(pdu.Manifest.Span)
                    : pdu.Kind.ToString());
                if (pdu.IsSessionMessage && woken is not null)
                {
                    HandOff.Schedule(woken);
                }
            }
            else
            {
                Heard.Add(ev.GetType().Name);
                _disassociated.TrySetResult();
            }
        }
    }

    /// <summary>No time passes, so nothing is given up.</summary>
    private sealed class StoppedClock : TimeProvider
    {
        public override ITimer CreateTimer(
            TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period) =>
            new Timer();

        private sealed class Timer : ITimer
        {
            public bool Change(TimeSpan dueTime, TimeSpan period) => true;

            public void Dispose()
            {
            }

            public ValueTask DisposeAsync() => default;
        }
    }
}
