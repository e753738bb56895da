using System.ComponentModel;
using System.Text;
using Gossip.Actors;
using Gossip.Actors.Api.Options.Keys;
using Gossip.Actors.Protocol;
using Gossip.Tests.Protocol;
using Microsoft.Extensions.Configuration;

namespace Gossip.Tests.Library;

/// <summary>The configuration binder of .NET reads the options without dropping any.</summary>
public sealed class OptionsBindingTests
{
    [Fact]
    public void Lists_of_topics_keys_scopes_and_methods_are_bound()
    {
        var owned = $"plans@{Some.Author(1)}/{new string('a', 64)}";
        using var member = Gossip.Actors.Keys.P256Signer.Generate();
        var options = Bind($$"""
            "Topics": ["orders", "{{owned}}"],
            "Members": ["{{member.Self}}"],
            "TopicScopes": ["orders=cluster", { "Topic": "news", "Scope": "Global" }],
            "AntiEntropy": { "TopicMethods": ["a=bloom", { "Topic": "b", "Method": "merkle" }] },
            "Retention": { "TopicBytesMax": 1048576, "Protected": ["orders"] }
            """);

        Assert.Empty(options.Refusals());
        Assert.Equal([new TopicRef("orders"), new TopicRef(owned)], options.Topics);
        Assert.Equal([member.Self], options.Members);
        Assert.Equal("orders=cluster news=global", string.Join(' ', options.TopicScopes));
        Assert.Equal("a=bloom b=merkle", string.Join(' ', options.AntiEntropy.TopicMethods));
        Assert.Equal([new TopicRef("orders")], options.Retention.Protected);
    }

    [Theory]
    [InlineData(""" "Retention": { "Protected": ["a", "my orders"] }""", "protected", "index 1")]
    [InlineData(""" "Retention": { "Protected": "a,b" }""", "protected", "index 0")]
    [InlineData(""" "Retention": { "Topics": ["a;keep=soon"] }""", "retention.topics", "soon")]
    [InlineData(""" "Topics": ["plans@me"]""", "topics", "index 0")]
    [InlineData(""" "Bootstrap": ["[::1]:1", { "Host": "b" }]""", "address", "index 1")]
    [InlineData(""" "Members": ["did:key:zz"]""", "members", "DID")]
    [InlineData(""" "TopicScopes": ["orders=clustr"]""", "orders", "region or cluster")]
    [InlineData(""" "TopicScopes": ["orders"]""", "orders", "region or cluster")]
    [InlineData(""" "TopicScopes": [{ "Topic": "orders", "Scope": "x" }]""", "orders", "region")]
    [InlineData(""" "AntiEntropy": { "TopicMethods": ["a=blom"] }""", "anti-entropy", "blom")]
    public void An_invalid_element_is_refused_instead_of_dropped(
        string json, string where, string why)
    {
        var refusal = Assert.Single(Bind(json).Refusals());
        Assert.Contains(where, refusal, StringComparison.Ordinal);
        Assert.Contains(why, refusal, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_single_value_is_a_list_of_one(bool isStrict)
    {
        var options = Bind(
            """
            "Topics": [], "TopicScopes": "orders=cluster", "Retention": { "Protected": "orders" },
            "AntiEntropy": { "TopicMethods": "a=bloom" }
            """,
            isStrict);

        Assert.Empty(options.Topics);
        Assert.Equal("a=bloom", $"{Assert.Single(options.AntiEntropy.TopicMethods)}");
        Assert.Equal("orders=cluster", $"{Assert.Single(options.TopicScopes)}");
        Assert.Equal(new TopicRef("orders"), Assert.Single(options.Retention.Protected));
    }

    [Theory]
    [InlineData(""" "a:1, b:2" """, false)]
    [InlineData(""" ["a:1", "b:2"] """, false)]
    [InlineData(""" ["a:1", "b:2"] """, true)]
    public void Bootstrap_is_read_from_a_text_or_an_array(string json, bool isStrict) =>
        Assert.Equal(["a:1", "b:2"], Bind($"\"Bootstrap\": {json}", isStrict).Bootstrap);

    [Fact]
    public void The_binder_can_set_every_other_option_from_text() => Assert.All(
        OptionKeys.All.Where(key => key.Name != "bootstrap"),
        key =>
        {
            var path = OptionsBinder.DotNetName(key.Name).Split(':');
            var owner = path[..^1].Aggregate(
                new GossipOptions().GetType(),
                (type, name) => type.GetProperty(name)!.PropertyType);
            var property = owner.GetProperty(path[^1])!;
            Assert.True(property.SetMethod!.IsPublic);
            Assert.True(
                TypeDescriptor.GetConverter(property.PropertyType).CanConvertFrom(typeof(string)));
        });

    [Fact]
    public void Json_NET_still_writes_a_scoped_topic_as_an_object() => Assert.Equal(
        """{"Topic":"a","Scope":1}""",
        Newtonsoft.Json.JsonConvert.SerializeObject(new ScopedTopic("a", TopicScope.Region)));

    private static GossipOptions Bind(string members, bool isStrict = false)
    {
        using var json = new MemoryStream(Encoding.UTF8.GetBytes($"{{{members}}}"));
        return new ConfigurationBuilder().AddJsonStream(json).Build()
            .Get<GossipOptions>(binder => binder.ErrorOnUnknownConfiguration = isStrict)!;
    }
}
