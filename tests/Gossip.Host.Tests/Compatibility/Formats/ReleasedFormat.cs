namespace Gossip.Tests.Releases;

/// <summary>
/// Compares a format with the bytes that each release wrote for the same samples. To cover a new
/// field or kind, add a sample, and leave the existing ones as they are. The tests of the packages
/// compile this file too.
/// </summary>
/// <param name="format">Names the recorded lists, which begin with "format-".</param>
public abstract class ReleasedFormat(string format)
{
    private string Kind => $"format-{format}";

    [Fact]
    public async Task The_current_build_writes_what_each_release_wrote()
    {
        var samples = await WriteSamplesAsync();

        ReleasedItems.AssertNoneIsMissing(
            Kind, samples.Select(sample => sample.ToLine()), ReleaseLists.LastRelease);
    }

    /// <summary>
    /// The other test pins the writer, so a field that is lost or misread changes the bytes here.
    /// </summary>
    [Fact]
    public async Task The_current_build_reads_every_field_that_each_release_wrote()
    {
        var lines = ReleaseLists.OfRepository.ReadAll(Kind);

        Assert.NotEmpty(lines);
        foreach (var line in lines)
        {
            var recorded = RecordedMessage.Parse(line);
            var rewritten = await ReadAndRewriteAsync(recorded) with { Name = recorded.Name };
            Assert.Equal(line, rewritten.ToLine());
        }
    }

    /// <summary>Writes named samples. Their fields must differ, so that a swap is noticed.
    /// </summary>
    private protected abstract Task<RecordedMessage[]> WriteSamplesAsync();

    /// <summary>Decodes a message into its fields, and encodes those again.</summary>
    private protected abstract Task<RecordedMessage> ReadAndRewriteAsync(RecordedMessage recorded);
}
