using Gossip.Actors.Runtime;
using Gossip.Tests.Protocol;

namespace Gossip.Tests.Runtime;

public sealed class MemberHistoryTests
{
    private const long Now = 1_800_000_000_000;

    [Theory]
    [InlineData(-60, true)]
    [InlineData(5, true)]
    [InlineData(120, false)]
    public void A_reported_time_counts_unless_it_is_far_in_the_future(int minutes, bool counts)
    {
        var history = new MemberHistory();

        history.Learn(Some.Author(1), Now + (minutes * 60_000L), Now);

        Assert.Equal(counts, history.Includes(Some.Author(1), Now));
    }
}
