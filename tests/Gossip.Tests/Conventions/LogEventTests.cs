using System.Text.RegularExpressions;

namespace Gossip.Tests;

/// <summary>Checks the event ids of all log messages, by which operators filter and alert.
/// </summary>
public sealed partial class LogEventTests
{
    private static readonly (string File, string Id)[] Events =
    [
        .. from file in SourceTree.CSharp
           where file.StartsWith("src/", StringComparison.Ordinal)
           from Match message in MessageStart().Matches(SourceTree.Read(file))
           select (file, message.Groups["id"].Value),
    ];

    /// <summary>The generator would hash the name of the method to an id of ten digits.</summary>
    [Fact]
    public void Every_log_message_begins_with_an_id_of_at_most_four_digits()
    {
        Assert.NotEmpty(Events);
        Assert.Empty(Events.Where(message => message.Id.Length is 0 or > 4).Select(m => m.File));
    }

    /// <summary>Releases have given 900 to both Akka's messages and a warning of the outbox.
    /// </summary>
    [Fact]
    public void No_two_log_messages_share_an_id()
    {
        var shared = Events.CountBy(message => message.Id).Where(id => id.Value > 1);
        Assert.Equal([new("900", 2)], shared.ToList());
    }

    [GeneratedRegex(@"\[LoggerMessage\(\s*(EventId = )?(?<id>\d*)")]
    private static partial Regex MessageStart();
}
