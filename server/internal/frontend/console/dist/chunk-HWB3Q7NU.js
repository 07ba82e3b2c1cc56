import{e as o,f as r}from"./chunk-UXIFCQ4R.js";import"./chunk-DL5CDJAK.js";import"./app.js";export{r as ConflictNotice,o as UnseenChanges};
