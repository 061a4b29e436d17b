from concurrent.futures import ThreadPoolExecutor
from unittest.mock import Mock

import httpx
from fake import URL, Scripted, answer, problem

from lanternist import TOKEN_QUERY, GoneError, InvalidError, Lanternist, StaleError, position_token


class TokenTest(Scripted):
    def test_asks_a_cursor_with_any_kind_of_rows(self) -> None:
        for row in ("xid:7", ("xid:7",), {"token": "xid:7"}):
            cursor = Mock()
            cursor.fetchone.return_value = row
            self.assertEqual(position_token(cursor), "xid:7")
            cursor.execute.assert_called_once_with(TOKEN_QUERY)

    def test_sends_the_newest_position(self) -> None:
        api = self.client(answer(position="0/F@7-1"), answer(position="1/0@7-1"), answer(position="0/1@7-1"), answer())
        orders = api.view("orders")
        orders.get(1)
        api.wrote("0/10", "0/9")
        for _ in range(3):
            orders.get(1)
        self.assertEqual(self.sent_tokens(), [None, "0/10", "1/0@7-1", "1/0@7-1"])
        self.assertEqual(api.tokens, ["1/0@7-1"])

    def test_resolves_each_transaction_once(self) -> None:
        api = self.client(answer(position="0/30@7-1"), answer(position="0/20@7-1"), answer(), answer())
        api.wrote("xid:9", "xid:8", "xid:9")
        api.view("orders").search()
        api.view("other").search()
        self.assertEqual(self.sent_tokens(), ["xid:9", "xid:8", "0/30@7-1", "0/30@7-1"])

    def test_a_position_does_not_replace_a_transaction(self) -> None:
        api = self.client()
        api.wrote("xid:9", "FFFF/0@7-1")
        self.assertEqual(api.tokens, ["xid:9", "FFFF/0@7-1"])
        api.forget()
        self.assertEqual((api.tokens, api.position), ([], None))

    def test_keeps_tokens_after_504(self) -> None:
        for token in ("xid:9", "0/20"):
            api = self.client(problem(504, "1", wanted=token, reached="0/10@7-1"))
            api.wrote(token)
            with self.assertRaises(StaleError) as caught:
                api.view("orders").get(1)
            self.assertEqual((api.tokens, caught.exception.reached), ([token], "0/10@7-1"))

    def test_drops_only_the_transaction_that_was_rolled_back(self) -> None:
        api = self.client(problem(409, wanted="xid:8"), answer(), answer())
        api.wrote("xid:8", "xid:9")
        api.view("orders").get(1)
        self.assertEqual(self.sent_tokens(), ["xid:8", "xid:9", "0/10@7-1"])

    def test_an_old_epoch_does_not_hide_a_write_after_a_failover(self) -> None:
        api = self.client(problem(410, wanted="0/99@7-1"), answer(position="0/21@7-2"))
        api.wrote("0/99@7-1", "0/20")
        api.view("orders").get(1)
        self.assertEqual((self.sent_tokens(), api.tokens), (["0/99@7-1", "0/20"], ["0/21@7-2"]))

    def test_an_unknown_transaction_is_raised_once(self) -> None:
        api = self.client(problem(422, errors=[{"location": "body.token", "message": "no transaction 9"}]), answer())
        api.wrote("xid:9")
        with self.assertRaisesRegex(InvalidError, "body.token: no transaction 9"):
            api.view("orders").get(1)
        api.view("orders").get(1)

    def test_other_problems_keep_the_token(self) -> None:
        api = self.client(problem(410), problem(422, errors=[{"location": "query.wait"}]))
        api.wrote("0/20")
        self.assertRaises(GoneError, api.view("orders").search)
        self.assertRaises(InvalidError, api.view("orders").search)
        self.assertEqual(api.tokens, ["0/20"])

    def test_a_view_as_of_a_moment_leaves_the_tokens_alone(self) -> None:
        api = self.client(*(answer(status=s, position="0/99@6-1", Lanternist_As_Of="0/99") for s in (409, 409, 200)))
        api.wrote("xid:9", "0/20@7-1")
        api.view("january").get(1)
        self.assertEqual((self.sent_tokens(), api.tokens), (["xid:9", "0/20@7-1", None], ["xid:9", "0/20@7-1"]))

    def test_a_cursor_of_a_search_has_no_token(self) -> None:
        api = self.client(answer({"documents": [{"id": "1"}], "cursor": "next"}), answer({"documents": [{"id": "2"}]}))
        api.wrote("0/5")
        self.assertEqual([hit["id"] for hit in api.view("orders").search_all(q="x")], ["1", "2"])
        self.assertEqual(dict(self.requests[1].url.params), {"q": "x", "cursor": "next"})

    def test_history_waits_for_the_tokens(self) -> None:
        api = self.client(answer(), answer({"changes": []}))
        api.wrote("0/5")
        api.view("orders").history(1)
        self.assertEqual(self.sent_tokens(), ["0/5", None])

    def test_keeps_a_write_that_arrives_during_a_read(self) -> None:
        def write_meanwhile(_: httpx.Request) -> httpx.Response:
            api.wrote("xid:9", "0/11")
            return answer(position="0/10@7-1")

        api = Lanternist(URL, http=httpx.Client(transport=httpx.MockTransport(write_meanwhile)))
        api.view("orders").get(1)
        self.assertEqual((api.tokens[0], api.position), ("xid:9", "0/11"))

    def test_threads_read_their_own_writes(self) -> None:
        def echo(request: httpx.Request) -> httpx.Response:
            after = request.url.params["after"]
            return answer({"lsn": int(after[2:].removesuffix("@7-1"), 16)}, after.removesuffix("@7-1") + "@7-1")

        def write_and_read(lsn: int) -> None:
            api.wrote(f"0/{lsn:X}")
            self.assertGreaterEqual((api.view("orders").get(1) or {})["lsn"], lsn)

        api = Lanternist(URL, http=httpx.Client(transport=httpx.MockTransport(echo)))
        with ThreadPoolExecutor(8) as pool:
            list(pool.map(write_and_read, range(1, 513)))
        self.assertEqual(api.tokens, ["0/200@7-1"])

    def test_sessions_share_neither_tokens_nor_credentials(self) -> None:
        api = self.client(answer(), answer(), answer())
        api.wrote("0/1")
        ada = api.session("ada")
        ada.wrote("0/2")
        for session in (ada, api.session(None), api):
            session.view("orders").get(1)
        self.assertEqual(self.sent_tokens(), ["0/2", None, "0/1"])
        self.assertEqual(self.sent("Authorization"), ["Bearer ada", None, "Bearer key"])

    def test_refuses_bad_and_too_many_tokens(self) -> None:
        api = self.client()
        for token in ("", "0/1\n", "1", "xid:0", "xid:\u0663", f"xid:{1 << 64}", "0/123456789", "0/1@x", "0/1&a=b"):
            with self.subTest(token):
                self.assertRaises(ValueError, api.wrote, token)
        self.assertRaises(TypeError, api.wrote, None)
        api.wrote(*(f"xid:{n + 1}" for n in range(1000)), "xid:1")
        self.assertRaisesRegex(ValueError, "1000 tokens", api.wrote, "xid:1001")


class OnlyWritesTest(Scripted):
    def test_sends_no_position_of_another_view(self) -> None:
        api = self.client(answer(), answer(position="0/90@7-1"), answer(), wait_for="writes").session("key")
        for view in ("paused", "other", "paused"):
            api.view(view).get(1)
        self.assertEqual(self.sent_tokens(), [None] * 3)

    def test_waits_for_both_kinds_of_token(self) -> None:
        api = self.client(*[answer(position=f"0/{n}@7-1") for n in (21, 22, 30, 31, 32)], wait_for="writes")
        for token in ("0/20", "xid:7"):
            api.wrote(token)
            api.view("orders").get(1)
            api.view("orders").get(1)
        self.assertEqual(self.sent_tokens(), ["0/20", "0/20@7-1", "xid:7", "0/30@7-1", "0/30@7-1"])
