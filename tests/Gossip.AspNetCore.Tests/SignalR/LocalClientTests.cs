using Gossip.AspNetCore.SignalR.Clients;
using Gossip.AspNetCore.SignalR.Messages;
using Gossip.Tests;
using Gossip.Tests.Nodes;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.SignalR;
using Microsoft.AspNetCore.SignalR.Protocol;
using Microsoft.Extensions.Logging.Abstractions;

namespace Gossip.AspNetCore.Tests.SignalR;

/// <summary>How messages are passed to a connection whose writes hang or fail.</summary>
[Row("G44")]
public sealed class LocalClientTests
{
    private static readonly JsonHubProtocol Json = new();

    [Fact]
    public async Task A_broadcast_keeps_no_direct_message_from_the_connection()
    {
        await using var transport = new DefaultConnectionContext();
        var connection = new HangingConnection(transport);
        var client = new LocalClient(connection, default, 1 << 20, NullLogger.Instance);
        var messages = Enumerable.Range(0, 100).Select(CreateMessage).ToList();

        messages[..50].ForEach(message => _ = client.SendDirectAsync(message));
        client.Send(messages[50]);
        messages[51..].ForEach(message => _ = client.SendDirectAsync(message));

        Assert.Equal(messages.Select(message => message.Serialized), connection.Written);
    }

    [Theory]
    [InlineData(null, 1 << 20, false)]
    [InlineData("other", 1 << 20, true)]
    [InlineData("other", 50, false)]
    public void Only_a_remote_broadcast_that_leaves_room_in_the_buffer_is_written_later(
        string? node, int bufferBytes, bool isWrittenLater)
    {
        var hub = new LocalHub();
        var connections = Enumerable.Range(0, 50)
            .Select(_ => new HangingConnection(new DefaultConnectionContext())).ToList();
        connections.ForEach(each => hub.Add(new(each, default, bufferBytes, NullLogger.Instance)));
        var audience = Audience.Connections([.. connections.Select(each => each.ConnectionId)]);

        hub.Send(audience, CreateMessage(1), node, sentBy: default);

        var sender = Environment.CurrentManagedThreadId;
        Assert.Equal(isWrittenLater, connections.Exists(each => each.WritingThread != sender));
    }

    [Fact]
    public async Task A_write_that_throws_closes_the_connection_and_not_the_send()
    {
        using var log = new LoggedWarnings();
        await using var transport = new DefaultConnectionContext();
        var connection = new HangingConnection(transport) { Throws = true };
        var client = new LocalClient(connection, default, 1 << 20, log.CreateLogger("test"));

        var pace = client.Send(CreateMessage(1));

        Assert.Equal((ClientPace.Closed, true), (pace, connection.IsAborted));
        Assert.Single(log.With(client.Id));
    }

    private static HubPayload CreateMessage(int number) =>
        HubPayload.Serialize(new InvocationMessage("Row", [number]), [Json]);

    private sealed class HangingConnection(ConnectionContext transport)
        : HubConnectionContext(transport, new(), NullLoggerFactory.Instance)
    {
        public override IHubProtocol Protocol { get; set; } = Json;

        public bool Throws { get; init; }

        public bool IsAborted { get; private set; }

        public int? WritingThread { get; private set; }

        public List<SerializedHubMessage> Written { get; } = [];

        public override void Abort() => IsAborted = true;

        public override ValueTask WriteAsync(
            SerializedHubMessage message, CancellationToken cancellationToken = default)
        {
            WritingThread = Environment.CurrentManagedThreadId;
            Written.Add(message);
            return Throws ? throw new IOException("broken") : new(new TaskCompletionSource().Task);
        }
    }
}
