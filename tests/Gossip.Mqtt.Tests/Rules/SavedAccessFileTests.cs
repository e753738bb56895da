using System.Text;
using Gossip.Actors.Api.Packages.Files;
using Gossip.Mqtt.Access;
using Gossip.Tests;

namespace Gossip.Mqtt.Tests;

/// <summary>A file means the same however it was saved, or causes a warning or a refusal.</summary>
[Row("G37")]
[Slow]
public sealed class SavedAccessFileTests
{
    [Theory]
    [InlineData("pattern readwrite\tsecret/#", "ordinary space")]
    [InlineData("topic read a/secret\u200B", "invisible")]
    [InlineData("topic read \"a/secret\"", "quotes")]
    [InlineData("topic read %u/secret", "pattern")]
    [InlineData("user secret # boss", "comment")]
    [InlineData("# Note\rtopic read secret", "carriage return")]
    public void A_line_that_misses_its_purpose_is_named_but_not_quoted(string line, string cause)
    {
        var file = AclFile.Parse(Content($"topic readwrite a/#\n\n{line}\n"));

        Assert.Matches($"^file, line 3: (?!.*secret).*{cause}", Assert.Single(file.Warnings));
    }

    [Theory]
    [Row("G53")]
    [InlineData("topic deny\ta/secret", "ordinary space", "topic deny a/secret")]
    [InlineData("topic Deny\u00A0a/secret", "ordinary space", "topic deny a/secret")]
    [InlineData("topic deny read a/secret", "one access", "topic deny a/secret")]
    [InlineData("topic read deny a/secret", "one access", "topic deny a/secret")]
    [InlineData("topic deny", "the topic", "topic deny a/secret")]
    [InlineData("topic deny a/secret\u200B", "level with \\+", "topic deny a/+")]
    [InlineData("topic deny \"a/secret\"", "quotes", "topic deny a/secret")]
    [InlineData("topic deny a/secret ; boss", "comment", "# boss\ntopic deny a/secret")]
    [InlineData("topic deny a/secret\uFFFD", "UTF-8", "topic deny a/secret")]
    [InlineData("topic deny %u/secret", "pattern", "topic deny a/secret")]
    [InlineData("# Note\rtopic deny a/secret", "carriage return", "# Note\ntopic deny a/secret")]
    [InlineData("# Note\ruser b", "carriage return", "topic deny a/secret\n# Note\nuser b")]
    [InlineData("user 'a'\ntopic deny a/secret", "user's.*quotes", "user a\ntopic deny a/secret")]
    [InlineData("pattern deny %u/secret\nuser b\ntopic #", "topic deny", "topic deny a/secret")]
    [InlineData("pattern deny a/secret", "before patterns", "topic deny a/secret")]
    public void A_denial_without_effect_is_refused_and_its_correction_forbids_the_name(
        string lines, string cause, string corrected)
    {
        const string Start = "user a\ntopic readwrite a/#\n";

        var refusal = Assert.Throws<AccessFileException>(
            () => AclFile.Parse(Content($"{Start}{lines}\n")));

        Assert.Matches($"^file, line [34]: (?!.*secret).*{cause}", refusal.Message);
        var rights = AclFile.Parse(Content(Start + corrected)).RightsOf("a", "id").Subscribe;
        Assert.False(rights.Allows("a/secret"));
        Assert.True(rights.Allows("a/open/1"));
    }

    [Theory]
    [Row("G53")]
    [InlineData("topic deny #\nuser a\ntopic a/#")]
    [InlineData("user a\ntopic #\npattern deny #")]
    [InlineData("user admin\ntopic #\npattern %u/#\npattern deny %u/firmware")]
    [InlineData("user a\ntopic #\npattern deny $SYS/#")]
    [InlineData("user a\ntopic read deny\ntopic denying/#")]
    [InlineData("user 'a'\ntopic a\nuser b\ntopic deny a")]
    public void A_denial_that_is_redundant_or_has_exceptions_is_accepted(string text) =>
        Assert.True(AclFile.Parse(Content(text)).HasUsers);

    [Fact]
    [Row("G53")]
    public async Task A_reload_with_a_denial_without_effect_leaves_the_former_file_in_force()
    {
        await using var rig = new AccessRig();
        await rig.StartAsync(Brokers.Defaults with
        {
            PasswordFile = rig.Write("passwords", AccessRig.LineOf("ann")),
            AclFile = rig.Write("acl", "user ann\ntopic #\ntopic deny a\n"),
        });
        var ann = await rig.UserAsync("ann");

        rig.Write("acl", "user ann\ntopic #\ntopic deny \"a\"\n");
        rig.Reload();

        Assert.Matches("line 3: This denial", Assert.Single(rig.Listener.Status().Problems));
        Assert.Equal(0x87, await ann.PublishAsync("a", ""));

        rig.Write("acl", "user ann\ntopic #\ntopic deny b\n");
        rig.Reload();

        Assert.Empty(rig.Listener.Status().Problems);
        Assert.Equal(0, await ann.PublishAsync("a", ""));
    }

    [Fact]
    public void Lines_in_another_encoding_are_named_up_to_a_limit()
    {
        var acl = Encoding.Latin1.GetBytes("# Küche\ntopic read a/büro/#");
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

        rig.Write("acl", "user a\ntopic read\tb");
        rig.Reload();

        Assert.Single(rig.Logs.With("acl, line 1: The quotes"));
        Assert.Single(rig.Logs.With("acl, line 2: The access"));
    }

    private static FileContent Content(string text) => new("file", Encoding.UTF8.GetBytes(text));
}
