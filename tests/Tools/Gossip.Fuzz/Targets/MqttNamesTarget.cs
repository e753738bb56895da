using System.Text;
using Gossip.Fuzz.Inputs;
using Gossip.Fuzz.Loops;
using Gossip.Mqtt;
using Gossip.Mqtt.Topics;

namespace Gossip.Fuzz.Targets;

/// <summary>
/// An MQTT filter and a name, separated by <c>|</c>. The tree of subscriptions and the rights must
/// agree with a direct reading of the standard, and the name must survive as a subject.
/// </summary>
internal sealed class MqttNamesTarget : Target
{
    private static readonly string[] Levels = ["a", "b", "", "$s", "%", "%2E", "1.0 é", "*", ">"];

    public override string Name => "mqtt-names";

    public override int BytesMax => 2048;

    /// <summary>Each character that needs an escape becomes several small strings.</summary>
    public override long Allowance(byte[] input) => (400L * input.Length) + (64 * 1024);

    public override IEnumerable<byte[]> Samples(Random random)
    {
        while (true)
        {
            var name = random.GetItems(Levels, random.Next(1, random.Next(4) == 0 ? 24 : 4));
            var filter = name.Select(level => random.Next(3) == 0 ? "+" : level);
            filter = random.Next(2) == 0 ? filter : filter.SkipLast(random.Next(3)).Append("#");
            yield return Encoding.UTF8.GetBytes(
                $"{string.Join('/', filter)}|{string.Join('/', name)}");
        }
    }

    public override byte[] Mutate(byte[] input, byte[] other, Random random) =>
        Havoc.Mutate(input, other, random);

    public override Func<object?> Decoding(byte[] input) => () =>
    {
        if (Encoding.UTF8.GetString(input).Split('|', 2) is not [var filter, var name]
            || !TopicFilter.IsValid(filter) || !TopicFilter.IsValidName(name))
        {
            return "invalid";
        }

        var isCovered = Covers(filter.Split('/'), name.Split('/'));
        var isMatch = isCovered && !(name[0] == '$' && filter[0] is '+' or '#');
        var tree = new FilterTree<int>();
        List<int> found = [];
        tree.Add(filter, 1);
        tree.Match(name, found);
        Require(found.Count == (isMatch ? 1 : 0), "the tree matches wrongly");
        Require(TopicFilter.Matches(filter, name) == isMatch, "the filter matches wrongly");

        // A client can choose any text as its id.
        var rights = new ClientRights(new() { Allow = ["{client-id}"] }, new("", filter));
        Require(!rights.Allows(name) || name == filter, "a client id widens the rights");
        Require(
            MqttNames.ToSubject(name) is not { } subject || MqttNames.FromSubject(subject) == name,
            "a name changes as a subject");
        return isMatch ? "match" : "no match";
    };

    public override string Judge(byte[] input, object? result) => (string)result!;

    private static bool Covers(ReadOnlySpan<string> filter, ReadOnlySpan<string> name) =>
        filter is ["#"] || (filter.IsEmpty || name.IsEmpty
            ? filter.Length == name.Length
            : (filter[0] == "+" || filter[0] == name[0]) && Covers(filter[1..], name[1..]));

    private static void Require(bool condition, string problem)
    {
        if (!condition)
        {
            throw new BrokenPromiseException(problem);
        }
    }
}
