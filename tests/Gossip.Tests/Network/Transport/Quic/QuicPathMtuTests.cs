using System.Net.Sockets;
using Gossip.Actors.Network.Transport;
using Gossip.Actors.Network.Transport.Quic;
using Gossip.Actors.Transport;

namespace Gossip.Tests.Transport.Quic;

public sealed class QuicPathMtuTests
{
    [Fact]
    public async Task Only_a_dial_without_an_answer_gets_the_advice_about_the_MTU()
    {
        var silent = await FailAsync(new OperationCanceledException());

        Assert.True(QuicPathMtu.MayExplain(silent));
        Assert.True(QuicPathMtu.MayExplain(await FailAsync(SocketError.TimedOut)));
        Assert.False(QuicPathMtu.MayExplain(await FailAsync(SocketError.ConnectionRefused)));
        Assert.Matches(
            "^peer:1 did not answer .* MTU of at least 1288 bytes",
            QuicPathMtu.AddAdvice(silent).Message);
    }

    private static Task<TransportException> FailAsync(SocketError error) =>
        FailAsync(new SocketException((int)error));

    private static Task<TransportException> FailAsync(Exception cause) =>
        Assert.ThrowsAsync<TransportException>(() => Endpoints.DialAsync(
            "peer:1", _ => Task.FromException<int>(cause), TimeSpan.FromMinutes(1),
            TimeProvider.System, default));
}
