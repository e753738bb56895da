using Gossip.Actors;
using Gossip.Actors.Features.SharedDatabase.Rules;
using Gossip.Actors.Protocol;

namespace Gossip.Tests.Seats;

[Row("G49")]
public sealed class OutsideContactsTests
{
    private static readonly GossipOptions Options = new() { Bootstrap = ["billing:7700"] };

    [Theory]
    [InlineData(true, "9 service", "9 seat at billing:7700")]
    [InlineData(true, "9 service", "9 seat at billing:7700", "2 disk at billing:7700", "damaged")]
    [InlineData(false, "9 service", "9 seat at billing:7700", "9 disk")]
    [InlineData(false, "9 service", "9 disk at billing:7700")]
    [InlineData(false, "9 service", "9 seat at mail:7700")]
    [InlineData(false, "9 seat at billing:7700")]
    public void Only_known_services_end_the_waits_for_disks(bool expected, params string[] notes) =>
        Assert.Equal(expected, new OutsideContacts(notes, Options).AreAllServices);

    [Fact]
    public void What_is_seen_is_renewed_daily_and_only_configured_addresses_outlast_a_week()
    {
        string[] notes =
        [
            "1 service", "1 seat at billing:7700", "1 seat at mail:7700", "1 disk", "3 topic a",
            "9 topic b", "10 topic c",
        ];
        HashSet<string> seen = ["topic b", "topic c", "topic d"];

        var changes = new OutsideContacts(notes, Options).Plan(seen, today: 10);

        Assert.Equal<string>(["10 topic b", "10 topic d"], changes.Added);
        Assert.Equal<string>(["1 seat at mail:7700", "1 disk", "9 topic b"], changes.Removed);
    }

    [Fact]
    public void A_topic_is_only_in_this_database_unless_another_service_has_had_it()
    {
        var (shared, own) = (TopicRef.Public(new("orders")).Id, TopicRef.Public(new("timers")).Id);
        string[] notes =
            ["9 service", "9 seat at billing:7700", $"9 {OutsideContacts.NameTopic(shared)}"];

        var contacts = new OutsideContacts(notes, Options);

        Assert.False(contacts.IsOnlyInThisDatabase(shared));
        Assert.True(contacts.IsOnlyInThisDatabase(own));
    }

    [Fact]
    public void The_member_secret_is_never_shown()
    {
        var options = new GossipOptions { MemberSecret = "not Base64!" };

        var refusal = Assert.Single(options.Refusals());

        Assert.Contains("openssl rand -base64 32", refusal, StringComparison.Ordinal);
        Assert.DoesNotContain("not Base64!", $"{refusal} {options}", StringComparison.Ordinal);
    }
}
