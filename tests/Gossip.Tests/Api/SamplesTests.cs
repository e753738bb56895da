using System.Text.RegularExpressions;

namespace Gossip.Tests.Library;

/// <summary>Do the samples do what their comments say?</summary>
[Trait("Row", "F11")]
[Trait("Row", "F12")]
[Slow]
public sealed partial class SamplesTests
{
    public static TheoryData<string, string> Expected => new()
    {
        { "acknowledge", """
            held by the member: True
            acks-missing: published, 1 of 2 hold it
            """ },
        { "actor-system", "published at 1 in app" },
        { "akka-hosting", """
            4 words in app
            /user/gossip
            2 tea
            1 milk, 2 tea
            """ },
        { "causality", "Before" },
        { "distributed-pubsub", "Order { What = soup, Count = 1 }" },
        { "end-log", "closed at 3, by its author: True" },
        { "entity-auction", """
            alone: no winner yet
            ben wins with 12
            """ },
        { "entity-cart", "paid 1 cake\npaid already\n1 milk" },
        { "entity-post", """
            command-refused: There are 2 texts
            live: tea, and cakes
            """ },
        { "errors", """
            topic-unknown:
            payload-too-large:
            subscription-name:
            actor-unknown:
            """ },
        { "events", "Received an entry of the seed" },
        { "fleets", "oslo sold 42" },
        { "hosting", "2 words in the host" },
        { "latest-values", "1 fruit, 120 cents\nthen fruit/plum" },
        { "manual", """
            2 lines in the cart
            removed user/17
            """ },
        { "mediator", "Order { What = soup, Count = 1 } in orders" },
        { "messaging", """
            2 messages in a batch
            0 peers have it so far.
            resumed at 18, eu
            kept: no order
            17 18 17 19
            17 18 17 19
            17 18 17 19
            """ },
        { "monitoring", "gossip.ready 1\ngossip.peers.connected 0" },
        { "named-subscription", """
            billed one
            billed two
            goes on after 2, 1 behind
            after a reset 3 behind
            """ },
        { "owned-topics", "the same ref: True\nbooked Ada" },
        { "peer-source", "connected without a bootstrap address" },
        { "projection", "needs PostgreSQL" }, // PostgresFaultTests gives it one.
        { "publish", """
            one payload at 1[0]
            2 payloads in one entry, 2
            a retry is the same entry: True
            """ },
        { "streams", "2 x beer\n1 x soup" },
        { "subscribe", """
            1: question
            2: answer
            """ },
        { "sync", "equal with the seed: True" },
        { "three-nodes", "blue, green, red\nblue, green, red\nblue, green, red" },
        { "topic-actor", "5 words" },
        { "topic-actors-page", "mail about tea\n1 sold" },
        { "topic-feed", """
            1: one
            2: two
            """ },
        { "trust", "0.7 × 0 + 0.3 × (0.9 × 0.7) / 1 = 0.189, by 1 path" },
        { "typed-actor", """
            Order { What = beer, Count = 2 }
            Order { What = soup, Count = 1 }
            """ },
        { "web", "2 tea" },
    };

    [Theory]
    [MemberData(nameof(Expected))]
    public async Task A_sample_says_what_it_shows(string name, string lines)
    {
        using var deadline = new CancellationTokenSource(
            TimeSpan.FromSeconds(60), TimeProvider.System);
        await using var output = new StringWriter { NewLine = "\n" };
        await Gossip.Samples.Samples.All[name](output, deadline.Token);
        var said = output.ToString().Split('\n', StringSplitOptions.RemoveEmptyEntries);
        var expected = lines.ReplaceLineEndings("\n").Split('\n');
        Assert.Equal(expected.Length, said.Length);
        Assert.All(expected.Zip(said), pair =>
            Assert.StartsWith(pair.First, pair.Second, StringComparison.Ordinal));
    }

    [Fact]
    public void Every_sample_is_expected_here() => Assert.Equal(
        Gossip.Samples.Samples.All.Keys.Order(StringComparer.Ordinal),
        Expected.Select(row => (string)row[0]));

    /// <summary>The program in README.md is compiled and run by .ci/package.</summary>
    [Fact]
    [Row("G17")]
    public void Every_code_block_of_the_manual_is_compiled_in_a_sample()
    {
        var files = SourceTree.Files.ToArray();
        var samples = files
            .Where(file => file.StartsWith("tests/samples/", StringComparison.Ordinal)
                && file.EndsWith(".cs", StringComparison.Ordinal))
            .Select(file => $"\n{SourceTree.Unindented(SourceTree.Read(file))}")
            .ToArray();
        var blocks = (
            from page in files
            where page.StartsWith("docs/", StringComparison.Ordinal)
                && page.EndsWith(".md", StringComparison.Ordinal)
            from block in CodeBlock().Matches(SourceTree.Read(page))
            select (Page: page, Code: SourceTree.Unindented(block.Groups[1].Value))).ToArray();

        Assert.NotEmpty(blocks);
        Assert.All(blocks, block => Assert.True(
            samples.Any(sample => Contains(sample, block.Code)),
            $"No file in tests/samples contains this code of {block.Page}:\n{block.Code}"));
    }

    /// <summary>
    /// Compares whole lines. The using directives need not be next to the rest of the code, so that
    /// a page can show the body of a method as a complete program.
    /// </summary>
    private static bool Contains(string sample, string code) =>
        UsingDirective().Matches(code).Select(directive => directive.Value)
            .Append(UsingDirective().Replace(code, "").TrimStart('\n'))
            .All(part => sample.Contains($"\n{part}", StringComparison.Ordinal));

    [GeneratedRegex("```csharp\n(.*?)```", RegexOptions.Singleline)]
    private static partial Regex CodeBlock();

    [GeneratedRegex("^using [A-Za-z.]+;\n", RegexOptions.Multiline)]
    private static partial Regex UsingDirective();
}
