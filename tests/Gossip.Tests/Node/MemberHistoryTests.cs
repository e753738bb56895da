using Gossip.Actors.Node.Frame.Facts;
using Gossip.Actors.Protocol;
using Gossip.Tests.Protocol;

namespace Gossip.Tests.Runtime;

public sealed class MemberHistoryTests
{
    private const long Now = 1_800_000_000_000;
    private const long Day = TimeSpan.MillisecondsPerDay;

    [Fact]
    public void Only_old_members_without_stored_ids_expire()
    {
        var history = new MemberHistory();
        history.Restore(Some.Author(1), Now - (8 * Day));
        history.Restore(Some.Author(2), Now - (8 * Day));
        history.Restore(Some.Author(3), Now - (6 * Day));
        history.Restore(Some.Author(4), 0);

        history.Expire(Now, new HashSet<Did> { Some.Author(2) });

        Assert.Equal(3, history.All.Length);
        Assert.DoesNotContain(history.All, row => row.Key == Some.Author(1));
    }

    [Fact]
    public void An_expired_member_is_listed_again_when_it_or_its_ids_arrive()
    {
        var (history, member) = (new MemberHistory(), Some.Author(1));
        history.Restore(member, Day);
        history.Expire(Now, new HashSet<Did>());
        history.Learn(member, Day, Now);
        Assert.Empty(history.All);
        Assert.True(history.Includes(member, Day));

        history.Expire(Now, new HashSet<Did> { member });
        Assert.Single(history.All);

        history.Expire(Now, new HashSet<Did>());
        history.Note(member, isMember: true, Now);
        Assert.Single(history.All);
    }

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
