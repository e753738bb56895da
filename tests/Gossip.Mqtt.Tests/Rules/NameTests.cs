using Gossip.Mqtt.Topics;

namespace Gossip.Mqtt.Tests;

public sealed class NameTests
{
    [Theory]
    [InlineData("a/b", "a.b")]
    [InlineData("spBv1.0/Hall 2/", "spBv1%2E0.Hall%202.%")]
    [InlineData("/", "%.%")]
    [InlineData("%/*/>", "%25.%2A.%3E")]
    [InlineData("ü😀\u2003\n", "ü😀%E2%80%83%0A")]
    public void A_name_and_its_subject_convert_into_each_other(string name, string subject)
    {
        Assert.Equal(subject, MqttNames.ToSubject(name));
        Assert.Equal(name, MqttNames.FromSubject(subject));
    }

    [Theory]
    [InlineData("a.+")]
    [InlineData("a/b")]
    [InlineData("a%2Fb")]
    [InlineData("%61")]
    [InlineData("%00")]
    [InlineData("%")]
    [InlineData("%FF")]
    public void A_subject_that_no_name_produces_has_no_name(string subject) =>
        Assert.Null(MqttNames.FromSubject(subject));

    [Theory]
    [InlineData("a/#", "a", true)]
    [InlineData("a/+", "a", false)]
    [InlineData("a/+", "a/", true)]
    [InlineData("+/+", "/a", true)]
    [InlineData("+", "/a", false)]
    [InlineData("#", "$SYS/a", false)]
    [InlineData("+/a", "$SYS/a", false)]
    [InlineData("$SYS/#", "$SYS/a", true)]
    public void Filters_match_as_the_standard_says(string filter, string name, bool matches) =>
        Assert.Equal(matches, TopicFilter.Matches(filter, name));

    [Theory]
    [InlineData("")]
    [InlineData("a#")]
    [InlineData("#/a")]
    [InlineData("a/+b")]
    [InlineData("$share/a")]
    [InlineData("$share//a")]
    [InlineData("$share/+/a")]
    public void Malformed_filters_are_invalid(string filter) =>
        Assert.False(TopicFilter.IsValid(TopicFilter.WithoutShare(filter)));

    [Theory]
    [InlineData(0)]
    [InlineData(14)]
    public void The_tree_finds_exactly_the_filters_that_match(int depth)
    {
        var prefix = string.Concat(Enumerable.Repeat("x/", depth));
        var filters = Paths(prefix, "a", "$b", "", "+", "#").FindAll(f => TopicFilter.IsValid(f));
        var tree = new FilterTree<string>();
        filters.ForEach(filter => tree.Add(filter, filter));
        var removed = filters.Where((_, i) => i % 7 == 0).ToList();
        removed.ForEach(filter => tree.Remove(filter, filter));

        var found = new List<string>();
        foreach (var name in Paths(prefix, "a", "$b", "").Where(name => name.Length > 0))
        {
            tree.Match(name, found);
            var expected = filters.Except(removed).Where(f => TopicFilter.Matches(f, name));
            Assert.Equal(expected.Order(), found.Order());
        }
    }

    [Theory]
    [InlineData("d1", "ann/d1/x", true)]
    [InlineData("d1", "ann/d2/x", false)]
    [InlineData("+", "ann/d2/x", false)]
    [InlineData("d2/x", "ann/d2/x", false)]
    [InlineData("{name}", "ann/ann/x", false)]
    [InlineData("d1", "all/d1", false)]
    [InlineData("d1", "all/d2", true)]
    [InlineData("#", "all/d2", false)]
    public void A_client_id_cannot_widen_rights(string id, string name, bool isAllowed)
    {
        var rights = new MqttRights
        {
            Allow = ["{name}/{client-id}/#", "all/#"],
            Deny = ["all/{client-id}"],
        };
        Assert.Equal(isAllowed, new ClientRights(rights, new("ann", id)).Allows(name));
    }

    private static List<string> Paths(string prefix, params string[] levels) =>
    [
        .. (from a in levels
            from b in levels
            from c in levels
            from path in new[] { a, $"{a}/{b}", $"{a}/{b}/{c}" }
            select prefix + path).Distinct(),
    ];
}
