using System.Net;
using System.Net.Sockets;
using Gossip.Actors.Network.Transport;
using Gossip.Actors.Transport;

namespace Gossip.Tests.Transport;

public sealed class WebSocketUpgradeTests
{
    [Fact]
    public async Task The_refusal_of_another_version_names_the_right_one()
    {
        using var listener = new TcpListener(IPAddress.Loopback, 0);
        listener.Start();
        using var client = new TcpClient();
        await client.ConnectAsync((IPEndPoint)listener.LocalEndpoint);
        var request = "GET /gossip HTTP/1.1\r\nUpgrade: websocket\r\nSec-WebSocket-Key: a\r\n"u8
            + "Sec-WebSocket-Version: 8\r\n\r\n"u8;
        client.GetStream().Write(request);
        using (var accepted = await listener.AcceptSocketAsync())
        {
            await Assert.ThrowsAsync<TransportException>(
                () => WebSocketUpgrade.AnswerAsync(accepted, default));
        }

        using var answer = new StreamReader(client.GetStream());
        Assert.Matches(
            "(?s)^HTTP/1.1 400 .*\r\nSec-WebSocket-Version: 13\r\n\r\n$",
            await answer.ReadToEndAsync());
    }
}
