using Gossip.Actors.Protocol.AntiEntropy.Sets;

namespace Gossip.Tests.SetReconciliation;

/// <summary>
/// What an exchange costs, in bytes both ways. A change of more than 3 % is a change of what the
/// documentation says.
/// </summary>
public sealed class MessageSizeTests
{
    [Theory]
    [InlineData("bloom", 10_000, 100, 0, 23_880)]
    [InlineData("bloom", 100_000, 1000, 1000, 239_664)]
    [InlineData("merkle", 10_000, 100, 0, 31_171)]
    [InlineData("merkle", 100_000, 1000, 1000, 473_532)]
    [InlineData("rateless", 10_000, 10, 0, 3_029)]
    [InlineData("rateless", 10_000, 100, 0, 5_109)]
    [InlineData("rateless", 100_000, 1000, 1000, 77_132)]
    [Slow]
    public void An_exchange_takes_so_many_bytes(
        string name, int elements, int onlyA, int onlyB, int bytes)
    {
        var method = Reconcilers.All.Single(r => r.Name == name);
        var sets = SetPair.Draw(new Random(1), elements - Math.Max(onlyA, onlyB), onlyA, onlyB);

        var run = ExchangeRun.Of(method, sets, 2);
        Assert.InRange(run.Bytes, bytes * 0.97, bytes * 1.03);
    }
}
