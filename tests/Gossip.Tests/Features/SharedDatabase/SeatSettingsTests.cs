using Gossip.Actors;
using Microsoft.Extensions.Configuration;

namespace Gossip.Tests.Seats;

[Row("G43")]
public sealed class SeatSettingsTests
{
    private const string Database = "Host=db;Database=shop";

    [Fact]
    public void A_shared_database_changes_only_the_defaults()
    {
        var plain = new GossipOptions { SharedDatabase = Database };
        var chosen = new GossipOptions
        {
            Listen = "127.0.0.1:7700",
            Cluster = true,
            SharedDatabase = Database,
            MembersOnly = false,
        };

        Assert.Empty(plain.Refusals());
        Assert.Equal(("0.0.0.0:7700", false, true), Describe(plain));
        Assert.Equal(("127.0.0.1:7700", true, false), Describe(chosen));
        Assert.Equal(Describe(new()), Describe(plain with { SharedDatabase = null }));
    }

    [Fact]
    public void The_binder_of_dotnet_keeps_these_defaults()
    {
        var configuration = new ConfigurationBuilder()
            .AddInMemoryCollection([new("SharedDatabase", Database)]).Build();

        var bound = configuration.Get<GossipOptions>()!;
        configuration["SharedDatabase"] = null;
        configuration["Listen"] = "0.0.0.0:7701";
        var extended = configuration.Get<GossipOptions>()! with { SharedDatabase = Database };

        Assert.Equal(("0.0.0.0:7700", false, true), Describe(bound));
        Assert.True(bound.MayChangePort);
        Assert.True(extended is { MembersOnly: true, MayChangePort: false });
    }

    [Theory]
    [InlineData("Host=db;Password=hunter2", true)]
    [InlineData("Host=db;PWD='a;hunter2'", true)]
    [InlineData("postgres://shop:hunter2@db/shop", true)]
    [InlineData("Host=db;Password=a;hunter2=b", false)]
    [InlineData("host=db password=hunter2", false)]
    public void A_password_is_accepted_and_never_shown(string database, bool isValid)
    {
        var options = new GossipOptions { SharedDatabase = database };

        Assert.Equal(isValid, options.Refusals().Count == 0);
        var shown = $"{options} {string.Join(' ', options.Refusals())}";
        Assert.DoesNotContain("hunter2", shown, StringComparison.Ordinal);
    }

    [Fact]
    public void Another_database_and_the_roles_of_a_fleet_are_refused()
    {
        GossipOptions[] all =
        [
            new() { Database = Database },
            new() { ActorDatabase = Database },
            GossipOptions.Hub,
            GossipOptions.Site,
        ];

        Assert.All(all, options => Assert.StartsWith(
            "shared-database: cannot be",
            Assert.Single((options with { SharedDatabase = Database }).Refusals()),
            StringComparison.Ordinal));
    }

    private static (string?, bool, bool) Describe(GossipOptions options) =>
        (options.Listen, options.Cluster, options.MembersOnly);
}
