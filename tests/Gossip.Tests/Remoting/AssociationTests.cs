using Akka.Remote.Transport;
using Gossip.Actors.Keys;
using Gossip.Actors.Protocol;
using Gossip.Actors.Remoting;
using Gossip.Actors.Transport;
using Gossip.Tests.Hostile;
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
        using var keys = P256Signer.Generate();
        using var peerKeys = P256Signer.Generate();
        var (self, peer) = (new LocalGreeting(keys.Self, "", 1), RemoteAddress.Of(
            peerKeys.Self, "", 2));
        var connections = new PeerConnections(
            null!, null, self, new([], null, isOpen: false), new(), new(new StoppedClock()));
        await using var connection = new Connection(peerKeys.Self, peer, self.Address);
        var association = new Association(connections, 1, connection, peer, isMember: false)
        {
            Allowance = connections.Counts.Enter(peerKeys.Self, true, out _)!,
            IsAccepted = true,
        };
        var listener = new Listener();
        association.Start();
        association.ReadHandlerSource.SetResult(listener);
        await connection.IsRead;

        // On a thread without a context all that follows is done before this returns.
        await Task.Run(connection.End);
        Assert.Equal(["Associate", "Goodbye"], listener.Heard);

        Assert.NotNull(association.Bodies.Take(1));
        association.Bodies.CountTaken();
        await listener.Disassociated.WaitAsync(TimeSpan.FromSeconds(20));
    }

    /// <summary>A peer that associates, says goodbye and ends when the test says so.</summary>
    private sealed class Connection(Did peer, AkkaAddress address, AkkaAddress self) : IConnection
    {
        private readonly TaskCompletionSource _isRead = new();
        private readonly TaskCompletionSource<ReadOnlyMemory<byte>?> _end = new();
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

        public void End() => _end.SetResult(null);

        public ValueTask<ReadOnlyMemory<byte>?> ReceiveAsync(CancellationToken stop)
        {
            if (_frames.TryDequeue(out var frame))
            {
                return new(frame);
            }

            _isRead.TrySetResult();
            return new(_end.Task);
        }

        public ValueTask SendAsync(
            IReadOnlyList<OutboundFrame> frames, CancellationToken stop) => default;

        public ValueTask DisposeAsync() => default;
    }

    private sealed class Listener : IHandleEventListener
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
