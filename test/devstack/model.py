"""Downloads a BERT model for sentences from Hugging Face, and writes it as GGUF for llama.cpp.

Usage: model.py REPOSITORY FILE
"""

import json
import sys
from pathlib import Path

from gguf import MODEL_ARCH, GGUFWriter, PoolingType, TokenType, get_tensor_name_map
from huggingface_hub import hf_hub_download
from safetensors import safe_open

WORD_START = "\N{LOWER ONE EIGHTH BLOCK}"


def write_shape(writer: GGUFWriter, config: dict[str, int]) -> None:
    """Describes the network. The vector of a text is the mean over its tokens."""
    for key, add in {
        "hidden_size": writer.add_embedding_length,
        "intermediate_size": writer.add_feed_forward_length,
        "layer_norm_eps": writer.add_layer_norm_eps,
        "max_position_embeddings": writer.add_context_length,
        "num_attention_heads": writer.add_head_count,
        "num_hidden_layers": writer.add_block_count,
        "type_vocab_size": writer.add_token_type_count,
    }.items():
        add(config[key])
    writer.add_pooling_type(PoolingType.MEAN)
    writer.add_causal_attention(False)


def write_vocabulary(writer: GGUFWriter, ids: dict[str, int]) -> None:
    """Adds the tokens. WordPiece puts ## before the later pieces of a word, and GGUF a mark before the first."""
    roles = {
        "[CLS]": [writer.add_bos_token_id],
        "[MASK]": [writer.add_mask_token_id],
        "[PAD]": [writer.add_pad_token_id],
        "[SEP]": [writer.add_sep_token_id, writer.add_eos_token_id],
        "[UNK]": [writer.add_unk_token_id],
    }
    pieces: list[str] = []
    types: list[TokenType] = []
    for token in sorted(ids, key=ids.__getitem__):
        for add in roles.get(token, []):
            add(ids[token])
        types.append(TokenType.CONTROL if token in roles else TokenType.NORMAL)
        if token in roles or token.startswith("##"):
            pieces.append(token.removeprefix("##"))
        else:
            pieces.append(WORD_START + token)
    writer.add_tokenizer_model("bert")
    writer.add_token_list(pieces)
    writer.add_token_types(types)


def write_weights(writer: GGUFWriter, file: str, layers: int) -> None:
    """Adds the embeddings and the encoder. The other tensors do not affect the vectors."""
    names = get_tensor_name_map(MODEL_ARCH.BERT, layers)
    with safe_open(file, framework="numpy") as tensors:
        for key in tensors.keys():
            module, _, kind = key.rpartition(".")
            if module.startswith(("embeddings.", "encoder.")) and kind in ("weight", "bias"):
                writer.add_tensor(f"{names[module]}.{kind}", tensors.get_tensor(key))


def convert(repository: str, target: str) -> None:
    config, tokenizer = (
        json.loads(Path(hf_hub_download(repository, name)).read_bytes()) for name in ("config.json", "tokenizer.json")
    )
    writer = GGUFWriter(target, "bert")
    writer.add_name(repository)
    write_shape(writer, config)
    write_vocabulary(writer, tokenizer["model"]["vocab"])
    write_weights(writer, hf_hub_download(repository, "model.safetensors"), config["num_hidden_layers"])
    writer.write_header_to_file()
    writer.write_kv_data_to_file()
    writer.write_tensors_to_file()
    writer.close()


if __name__ == "__main__":
    convert(*sys.argv[1:])
