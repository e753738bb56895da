using System.Text;
using Gossip.Actors.Packages;
using Gossip.Mqtt.Access;
using Gossip.Tests;

namespace Gossip.Mqtt.Tests;

/// <summary>A file means the same however it was saved, or causes a warning.</summary>
[Row("G37")]
[Slow]
public sealed class SavedAccessFileTests
{
    [Theory]
    [InlineData("topic deny\ta/secret", "ordinary space")]
    [InlineData("topic deny\u00A0a/secret", "ordinary space")]
    [InlineData("pattern readwrite\tsecret/#", "ordinary space")]
    [InlineData("topic deny a/secret\u200B", "invisible")]
    [InlineData("topic deny \"a/secret\"", "quotes")]
    [InlineData("topic deny %u/secret", "pattern")]
    [InlineData("user secret # boss", "comment")]
    [InlineData("# Note\rtopic deny secret", "carriage return")]
    public void A_line_that_misses_its_purpose_is_named_but_not_quoted(string line, string cause)
    {
        var file = AclFile.Parse(Content($"topic readwrite a/#\n\n{line}\n"));

        Assert.Matches($"^file, line 3: (?!.*secret).*{cause}", Assert.Single(file.Warnings));
    }

    [Fact]
    public void Lines_in_another_encoding_are_named_up_to_a_limit()
    {
        var acl = Encoding.Latin1.GetBytes("# Küche\ntopic deny a/büro/#");
        var users = Encoding.Latin1.GetBytes(
            string.Concat(Enumerable.Range(0, 25).Select(n => AccessRig.LineOf($"jörg{n}"))));

        Assert.Matches("line 2: .*UTF-8", Assert.Single(AclFile.Parse(new("", acl)).Warnings));
        var warnings = PasswordFile.Parse(new("file", users)).Warnings;
        Assert.Equal("file has 5 more lines with warnings.", Assert.Single(warnings.Skip(20)));
    }

    [Theory]
    [InlineData("utf-16")]
    [InlineData("utf-16BE")]
    public void UTF16_without_a_byte_order_mark_is_refused_with_the_cause(string encoding)
    {
        var acl = Encoding.GetEncoding(encoding).GetBytes("# Rights\r\ntopic deny a\r\n");

        Assert.Contains(
            "NUL character",
            Assert.Throws<AccessFileException>(() => AclFile.Parse(new("file", acl))).Message);
    }

    [Fact]
    public void The_rules_are_the_same_however_the_file_was_saved()
    {
        const string Text = "# Rights\nuser Jörg M\ntopic read Hall 2/#\nuser b\ntopic readings\n"
            + "user Jörg M\ntopic deny Hall 2/büro\n";
        string[] names = ["Hall 2/a", "Hall 2/büro", "readings"];

        Assert.All(SavedForms.Of(Text), bytes =>
        {
            var file = AclFile.Parse(new("file", bytes));
            Assert.Empty(file.Warnings);
            Assert.Equal(["Hall 2/a"], names.Where(file.RightsOf("Jörg M", "c").Subscribe.Allows));
        });
    }

    [Fact]
    public void Joined_password_files_have_all_users_and_the_last_line_counts()
    {
        var first = $"\uFEFF{AccessRig.LineOf("ann", "old")}";
        var second = $"\uFEFF{AccessRig.LineOf("bob")}{AccessRig.LineOf("ann", "new")}";

        var file = PasswordFile.Parse(Content(first + second));

        Assert.Equal(2, file.CountUsers());
        Assert.True(file.Find("bob")!.Verify([.. "bob"u8]));
        Assert.True(file.Find("ann")!.Verify([.. "new"u8]));
    }

    [Fact]
    public void A_user_gets_nothing_from_another_one_with_the_same_hash_code()
    {
        Dictionary<int, string> seen = [];
        var second = Enumerable.Range(0, int.MaxValue).Select(n => $"user-{n}")
            .First(name => !seen.TryAdd(OffsetIndex.HashOf(name), name));
        var first = seen[OffsetIndex.HashOf(second)];

        var acl = AclFile.Parse(Content($"user {first}\ntopic a\nuser {second}\ntopic b"));

        Assert.Null(PasswordFile.Parse(Content(AccessRig.LineOf(first))).Find(second));
        Assert.False(acl.RightsOf(second, "id").Publish.Allows("a"));
        Assert.True(acl.RightsOf(second, "id").Publish.Allows("b"));
    }

    [Fact]
    public async Task The_listener_warns_at_its_start_and_after_a_reload()
    {
        await using var rig = new AccessRig();
        await rig.StartAsync(Brokers.Defaults with { AclFile = rig.Write("acl", "user 'a'") });

        rig.Write("acl", "user a\ntopic deny\tb");
        rig.Reload();

        Assert.Single(rig.Logs.With("acl, line 1: The quotes"));
        Assert.Single(rig.Logs.With("acl, line 2: The access"));
    }

    private static FileContent Content(string text) => new("file", Encoding.UTF8.GetBytes(text));
}
