using Gossip.Actors.Protocol;
using Gossip.Actors.Protocol.Logs.Entries;
using Gossip.Actors.Protocol.Safety;

namespace Gossip.Tests.Accidents;

[Row("G42")]
public sealed class WithdrawalRulesTests
{
    [Fact]
    public void An_old_deletion_is_published_again_and_an_old_value_is_not()
    {
        var put = new Payload(
            default, [new(LatestHeaders.Key, "k"), new(LatestHeaders.Version, "1")]);
        var deletion = new Payload(default, put.Headers.Add(new(LatestHeaders.Deleted, "true")));

        Assert.False(WithdrawalRules.IsSafeToRepublish(put, oldestWrite: 1000));
        Assert.True(WithdrawalRules.IsSafeToRepublish(deletion, oldestWrite: 1000));
    }
}
