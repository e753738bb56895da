using Gossip.Actors;
using Gossip.Actors.Protocol.Logs.Entries;

namespace Gossip.Tests.Protocol;

[Row("G25")]
public sealed class SubjectPatternTests
{
    [Theory]
    [InlineData("orders.eu", "orders.eu", true)]
    [InlineData("orders.eu", "orders.EU", false)]
    [InlineData("orders.eu", "orders.eu.placed", false)]
    [InlineData("orders.eu", "orders", false)]
    [InlineData("orders.*.placed", "orders.eu.placed", true)]
    [InlineData("orders.*.placed", "orders.eu.de.placed", false)]
    [InlineData("orders.*.placed", "orders..placed", false)]
    [InlineData("orders.*", "orders", false)]
    [InlineData("orders.>", "orders", false)]
    [InlineData("orders.>", "orders.", false)]
    [InlineData("orders.>", "orders.eu", true)]
    [InlineData("*.eu.>", "orders.eu.de.placed", true)]
    [InlineData(">", "orders", true)]
    [InlineData(">", "", false)]
    public void A_pattern_matches_whole_tokens(string pattern, string subject, bool matches) =>
        Assert.Equal(matches, new SubjectPattern(pattern).Matches(subject));

    [Theory]
    [InlineData("", "1 to 256 bytes")]
    [InlineData("a b", "white space")]
    [InlineData("a\u001b", "control")]
    [InlineData("a..b", "between two tokens")]
    [InlineData("a.", "between two tokens")]
    [InlineData("a*", "whole token")]
    [InlineData("a.>.b", "last token")]
    public void An_invalid_pattern_is_refused_with_its_reason(string pattern, string reason) =>
        Assert.Contains(
            reason,
            Assert.Throws<ArgumentException>(() => new SubjectPattern(pattern)).Message,
            StringComparison.Ordinal);

    [Fact]
    public void A_subject_has_no_wildcards_and_a_limited_length()
    {
        Assert.Null(SubjectPattern.RefusalOf(new('é', 128), isPattern: false));
        Assert.NotNull(SubjectPattern.RefusalOf(new('é', 129), isPattern: false));
        Assert.NotNull(SubjectPattern.RefusalOf("orders.*", isPattern: false));
    }

    [Fact]
    public void A_filter_requires_the_subject_and_the_first_value_of_every_header()
    {
        var filter = new MessageSelector
        {
            Subject = "a.>",
            Headers = new Dictionary<string, string> { ["region"] = "eu", ["tier"] = "" },
        }.ToFilter()!;

        Assert.True(Matches("subject=a.b", "tier=", "region=eu", "region=us", "other=1"));
        Assert.False(Matches("subject=a.b", "tier=", "region=us", "region=eu"));
        Assert.False(Matches("subject=a.b", "region=eu"));
        Assert.False(Matches("tier=", "region=eu"));
        Assert.Null(new MessageSelector().ToFilter());

        bool Matches(params string[] headers) => filter.Matches(new(
            default,
            [.. headers.Select(h => h.Split('=')).Select(h => KeyValuePair.Create(h[0], h[1]))]));
    }
}
